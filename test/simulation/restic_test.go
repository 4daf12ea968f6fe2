package simulation

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/store/restic"
)

// snapshot is the only sort of file in a simulated repository.
type snapshot struct {
	Tags []string
	// Number keeps two snapshots of the same content apart.
	Number  int
	Content []byte
}

// repository is restic's side of a session. It goes through the real gateway, which enforces the session's access.
type repository struct {
	w        *world
	location string
}

// runRestic implements restic.Imitation.
func (w *world) runRestic(ctx context.Context, location string, args []string, input func(io.Writer) error, output io.Writer) error {
	if err := pause(ctx, w, "restic"); err != nil {
		return err
	}

	var content bytes.Buffer
	if input != nil {
		if err := input(&content); err != nil {
			return err
		}
	}

	return repository{w, location}.run(args, content.Bytes(), output)
}

func (r repository) run(args []string, content []byte, output io.Writer) (err error) {
	switch args[0] {
	case "backup":
		return r.backUp(args[slices.Index(args, "--tag")+1], content, output)
	case "dump", "restore", "ls":
		s, err := r.read(args[1])
		if err == nil && args[0] != "ls" {
			_, err = output.Write(s.Content)
		}
		return err
	case "snapshots":
		return r.list(output)
	case "forget":
		for _, id := range args[1:] {
			_, failure := r.request(http.MethodDelete, id, nil)
			err = errors.Join(err, failure)
		}
	}

	return err
}

func (r repository) backUp(tag string, content []byte, output io.Writer) error {
	file := must(json.Marshal(snapshot{Tags: []string{tag}, Number: r.w.moves, Content: content}))
	id := fmt.Sprintf("%x", sha256.Sum256(file))
	if _, err := r.request(http.MethodPost, id, file); err != nil {
		return err
	}

	var disk exportedDisk
	check(json.Unmarshal(content, &disk))
	r.w.snapshots[id] = r.w.entries[disk.Data]

	_, err := fmt.Fprintf(output, `{"message_type": "summary", "snapshot_id": %q, "total_bytes_processed": %d}`+"\n", id, len(content))

	return err
}

// exportedDisk is what a simulated host sends of a disk.
type exportedDisk struct{ Data string }

func (r repository) read(id string) (s snapshot, _ error) {
	file, err := r.request(http.MethodGet, id, nil)
	if err != nil {
		return s, err
	}

	err = json.Unmarshal(file, &s)

	return s, err
}

func (r repository) list(output io.Writer) error {
	answer, err := r.request(http.MethodGet, "", nil)
	if err != nil {
		return err
	}

	var files []struct{ Name string }
	check(json.Unmarshal(answer, &files))

	var all []restic.Snapshot
	for _, file := range files {
		s, err := r.read(file.Name)
		if err != nil {
			return err
		}
		all = append(all, restic.Snapshot{ID: file.Name, Tags: s.Tags})
	}

	return json.NewEncoder(output).Encode(all)
}

func (r repository) request(method, id string, body []byte) ([]byte, error) {
	at := must(url.Parse(strings.TrimPrefix(r.location, "rest:")))
	token, _ := at.User.Password()

	request := httptest.NewRequestWithContext(context.Background(), method, at.Path+"snapshots/"+id, bytes.NewReader(body))
	request.SetBasicAuth(at.User.Username(), token)

	answer := httptest.NewRecorder()
	r.w.Repositories.ServeHTTP(answer, request)
	if answer.Code != http.StatusOK {
		return nil, fmt.Errorf("%s of a snapshot: %s", method, http.StatusText(answer.Code))
	}

	return answer.Body.Bytes(), nil
}
