package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
)

// repository is the path of a working tree.
type repository string

func (r repository) path(name string) string { return filepath.Join(string(r), name) }

func (r repository) git(ctx context.Context, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	var problem strings.Builder
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Dir, cmd.Stderr = string(r), &problem
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, &problem)
	}

	return strings.TrimRight(string(out), "\n\x00"), nil
}

func (r repository) parts() ([]part, error) {
	data, err := os.ReadFile(r.path(tableFile))
	if err != nil {
		return nil, err
	}

	return parseTable(data)
}

func (r repository) record() (record, error) {
	data, err := os.ReadFile(r.path(recordFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	return parseRecord(data)
}

// files returns the files that git tracks or could track, committed or not.
func (r repository) files(ctx context.Context) ([]file, error) {
	list, err := r.git(ctx, "ls-files", "-z", "--cached", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}

	names := strings.Split(list, "\x00")
	slices.Sort(names)

	var files []file
	for _, name := range slices.Compact(names) {
		if info, err := os.Stat(r.path(name)); err != nil || info.IsDir() || name == recordFile {
			continue
		}

		data, err := os.ReadFile(r.path(name))
		if err != nil {
			return nil, err
		}
		files = append(files, file{name, sha256.Sum256(data)})
	}

	return files, nil
}

func (r repository) state(ctx context.Context) (s state, err error) {
	s.now = time.Now().UTC()
	if s.parts, err = r.parts(); err != nil {
		return state{}, err
	}
	if s.record, err = r.record(); err != nil {
		return state{}, err
	}
	s.files, err = r.files(ctx)

	return s, err
}

// save adds passes to the record, and brings the page up to date. Several runs may do so at once.
func (r repository) save(passes record) error {
	lock, err := os.Open(filepath.Dir(r.path(recordFile)))
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return err
	}

	parts, err := r.parts()
	if err != nil {
		return err
	}
	all, err := r.record()
	if err != nil {
		return err
	}

	for name, p := range passes {
		all[name] = p
	}
	if err := atomicfile.Write(r.path(recordFile), all.format(parts), 0o644); err != nil {
		return err
	}

	return r.writePage(parts, all)
}

func (r repository) writePage(parts []part, passes record) error {
	old, err := os.ReadFile(r.path(pageFile))
	if err != nil {
		return err
	}

	page, err := withPasses(string(old), parts, passes)
	if err != nil {
		return err
	}

	return atomicfile.Write(r.path(pageFile), []byte(page), 0o644)
}

var releaseField = regexp.MustCompile(`(?m)^(?:ID|VERSION_ID)="?([^"\s]+)`)

// system names the machine's distribution, such as "debian 12".
func system() string {
	release, _ := os.ReadFile("/etc/os-release")

	var words []string
	for _, m := range releaseField.FindAllStringSubmatch(string(release), -1) {
		words = append(words, m[1])
	}
	if len(words) == 0 {
		return "unknown"
	}

	// The file has the two in any order.
	slices.Sort(words)
	slices.Reverse(words)

	return strings.Join(words, " ")
}
