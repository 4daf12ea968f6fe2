package docker

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"strings"

	"github.com/moby/moby/api/types/image"
	"github.com/moby/moby/api/types/jsonstream"
	"github.com/moby/moby/api/types/registry"

	"github.com/pleiad/pleiad/internal/docker/imagecache"
	"github.com/pleiad/pleiad/internal/docker/spec"
)

// logIn lets a machine try a password. The client keeps it, and sends it with each pull.
func logIn(ctx context.Context, q *request) error {
	var account registry.AuthConfig
	if err := q.decode(&account); err != nil {
		return err
	}
	q.describe(account.Username + " at " + account.ServerAddress)
	var result registry.AuthResponse
	if err := runErrand(ctx, q, func(e engine) error { return e.call(ctx, http.MethodPost, "/auth", account, &result) }); err != nil {
		return err
	}
	return q.answer(http.StatusOK, result)
}

// fetchImages lets a machine pull, import or load images, and keeps all that it then has.
func fetchImages(ctx context.Context, q *request) error {
	q.describe(strings.Trim(cmp.Or(q.query.Get("fromImage"), q.query.Get("repo"))+":"+q.query.Get("tag"), ":"))
	if err := http.NewResponseController(q.w).EnableFullDuplex(); err != nil { // the Engine reports progress while it reads an archive
		return err
	}
	var failure []byte
	err := runErrand(ctx, q, func(e engine) (err error) {
		if failure, err = relayProgress(ctx, e); err != nil {
			return err
		}
		return keepImages(ctx, e)
	})
	return endProgress(ctx, q, failure, err)
}

// relayProgress forwards a request, and passes on its messages. It returns the one that reports a
// failure instead, because the client stops there, and should find the machine gone.
func relayProgress(ctx context.Context, e engine) (failure []byte, _ error) {
	resp, err := e.forward(ctx, "")
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if err := e.begin(resp); err != nil {
		return nil, err
	}
	lines := bufio.NewScanner(resp.Body)
	for lines.Buffer(nil, maxBody); lines.Scan(); {
		var message jsonstream.Message
		if json.Unmarshal(lines.Bytes(), &message) == nil && message.Error != nil {
			return []byte(lines.Text() + "\n"), nil
		}
		if _, err := fmt.Fprintln(e.request, lines.Text()); err != nil {
			return nil, err
		}
	}
	if err := lines.Err(); err != nil {
		return nil, unreachable(err)
	}
	return nil, nil
}

// endProgress ends a stream of messages with the Engine's failure, or with ours.
func endProgress(ctx context.Context, q *request, failure []byte, err error) error {
	if !q.answered || ctx.Err() != nil {
		return err
	}
	if failure == nil && err != nil {
		text := err.Error()
		if _, fromEngine := errors.AsType[*engineError](err); !fromEngine {
			text = sentence(q.Explain(err))
		}
		// Clients before Docker 28 read only the field "error".
		return json.NewEncoder(q).Encode(map[string]any{"error": text, "errorDetail": jsonstream.Error{Message: text}})
	}
	_, err = q.Write(failure)
	return err
}

// keepImages adds the images of a machine to the project's.
func keepImages(ctx context.Context, e engine) error {
	var all []image.Summary
	if err := e.call(ctx, http.MethodGet, "/images/json", nil, &all); err != nil {
		return err
	}
	for _, s := range all {
		var described image.InspectResponse
		if err := e.call(ctx, http.MethodGet, "/images/"+s.ID+"/json", nil, &described); err != nil {
			return err
		}
		described.GraphDriver = nil // it has paths in the machine
		err := e.images.Add(e.projectID, described, func(w io.Writer) error {
			resp, err := e.send(ctx, http.MethodGet, "/images/"+s.ID+"/get", nil, nil)
			if err != nil {
				return err
			}
			defer resp.Body.Close()
			_, err = io.Copy(w, resp.Body)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// loadImage copies an image into a machine, where it has only its id.
func loadImage(ctx context.Context, e engine, img *imagecache.Image) error {
	archive, err := e.images.Open(e.projectID, img.ID)
	if errors.Is(err, fs.ErrNotExist) {
		return spec.NotFound("image", img.ID)
	} else if err != nil {
		return err
	}
	defer archive.Close()
	resp, err := e.send(ctx, http.MethodPost, "/images/load?quiet=true", http.Header{"Content-Type": {"application/x-tar"}}, archive)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	for messages := json.NewDecoder(io.LimitReader(resp.Body, maxAnswer)); ; {
		var message jsonstream.Message
		switch err := messages.Decode(&message); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return unreachable(err)
		case message.Error != nil:
			return &engineError{http.StatusInternalServerError, "cannot copy the image into a machine: " + message.Error.Message}
		}
	}
}

// lendImages gives a machine the images that a request names, with their tags, and lets it answer.
func lendImages(ctx context.Context, q *request) error {
	names := q.query["names"]
	if q.name != "" {
		names = []string{strings.TrimSuffix(q.name+":"+q.query.Get("tag"), ":")}
	}
	q.describe(strings.Join(names, " "))
	index, err := q.images.Index(q.projectID)
	if err != nil {
		return err
	}
	var lent []*imagecache.Image
	for _, name := range names {
		found := index.Repository(name)
		if len(found) == 0 {
			img, err := imageIn(index, name)
			if err != nil {
				return err
			}
			found = append(found, img)
		}
		lent = append(lent, found...)
	}
	return runErrand(ctx, q, func(e engine) error {
		for _, img := range lent {
			if err := loadWithTags(ctx, e, img); err != nil {
				return err
			}
		}
		return e.relay(ctx, "", nil)
	})
}

func loadWithTags(ctx context.Context, e engine, img *imagecache.Image) error {
	if err := loadImage(ctx, e, img); err != nil {
		return err
	}
	for _, tag := range img.RepoTags {
		if err := e.call(ctx, http.MethodPost, "/images/"+img.ID+"/tag?repo="+url.QueryEscape(tag), nil, nil); err != nil {
			return err
		}
	}
	return nil
}
