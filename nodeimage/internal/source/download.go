// Package source downloads the files that recipes name, and takes the wanted parts out of them.
// Nothing in an archive can make it write outside the directory that it is given.
package source

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// stallTimeout ends a download that receives nothing. The whole of a large file may take any time.
const stallTimeout = 2 * time.Minute

var errStalled = fmt.Errorf("the server sent nothing for %v", stallTimeout)

// ChecksumError means that a file is not the expected one.
type ChecksumError struct{ Name, Got, Want string }

func (e *ChecksumError) Error() string {
	return fmt.Sprintf("%s has the SHA-256 %s, want %s; check that it is the right file before you change the checksum", e.Name, e.Got, e.Want)
}

// Sum returns the SHA-256 of a file.
func Sum(folder fs.FS, name string) (string, error) {
	f, err := folder.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, f)
	return hex.EncodeToString(sum.Sum(nil)), err
}

// Save writes the content of r to a file if it has the wanted checksum. Errors call it name.
func Save(file string, r io.Reader, name, want string) error {
	f, err := os.CreateTemp(filepath.Dir(file), ".partial-")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }() // fails after the rename
	sum := sha256.New()
	_, err = io.Copy(io.MultiWriter(f, sum), r)
	if err := errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != want {
		return &ChecksumError{name, got, want}
	}
	return os.Rename(f.Name(), file)
}

// Downloads is a directory of files that are named after their checksums. Processes can share it.
type Downloads struct {
	Dir    string
	Client *http.Client
}

// Get returns the path of the file with a checksum. If it must download the file, it reports the
// number of bytes received.
func (d Downloads) Get(ctx context.Context, address, sum string, progress func(int64)) (string, error) {
	file := filepath.Join(d.Dir, sum)
	if have, err := Sum(os.DirFS(d.Dir), sum); err == nil && have == sum {
		return file, nil
	}
	if err := os.MkdirAll(d.Dir, 0o755); err != nil {
		return "", err
	}
	u, err := url.Parse(address)
	if err != nil {
		return "", errors.New("the address is not a URL") // it may contain a secret
	}
	return file, Download(ctx, d.Client, address, progress, func(r io.Reader) error { return Save(file, r, publicPart(u), sum) })
}

// publicPart returns an address without the parts that may be secret.
func publicPart(u *url.URL) string { return u.Scheme + "://" + u.Host + u.Path }

// StatusError means that a server has answered, but not with the file.
type StatusError struct {
	Name, Status string
	Code         int

	retryAfter time.Duration
}

func (e *StatusError) Error() string { return e.Name + ": the server answered " + e.Status }

// busyStatuses are those with which a server asks for another attempt, or may succeed at one.
var busyStatuses = []int{
	http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError,
	http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout,
}

// Download passes the content of an address to use, at most once. Unless progress is nil, it reports the number of
// bytes received. It repeats a request to a server that is busy.
func Download(ctx context.Context, client *http.Client, address string, progress func(int64), use func(io.Reader) error) error {
	const attempts, longestPause = 6, time.Minute

	for attempt := 0; ; attempt++ {
		err := downloadOnce(ctx, client, address, progress, use)
		answer, refused := errors.AsType[*StatusError](err)
		if !refused || !slices.Contains(busyStatuses, answer.Code) || attempt+1 == attempts {
			return err
		}

		pause := max(min(answer.retryAfter, longestPause), retry.Delay(attempt, time.Second, longestPause))
		if !retry.Pause(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}

func downloadOnce(ctx context.Context, client *http.Client, address string, progress func(int64), use func(io.Reader) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stalled := time.AfterFunc(stallTimeout, func() { cancel(errStalled) })
	defer stalled.Stop()

	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return err
	}
	// Otherwise the client would decompress a .tar.gz that a server labels as encoded.
	req.Header.Set("Accept-Encoding", "identity")
	resp, err := client.Do(req)
	if failure, ok := errors.AsType[*url.Error](err); ok {
		err = failure.Err
	}
	if err != nil {
		return fmt.Errorf("%s: %w", publicPart(req.URL), err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		seconds, _ := strconv.Atoi(resp.Header.Get("Retry-After")) // 0 if it is missing, or a date
		return &StatusError{publicPart(req.URL), resp.Status, resp.StatusCode, time.Duration(seconds) * time.Second}
	}
	return use(&countingReader{r: resp.Body, report: func(total int64) {
		stalled.Reset(stallTimeout)
		if progress != nil {
			progress(total)
		}
	}})
}

type countingReader struct {
	r      io.Reader
	total  int64
	report func(total int64)
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.total += int64(n)
	c.report(c.total)
	return n, err
}
