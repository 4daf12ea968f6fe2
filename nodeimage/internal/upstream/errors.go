package upstream

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"

	"github.com/google/go-containerregistry/pkg/v1/remote/transport"

	"github.com/pleiad/pleiad/nodeimage/internal/source"
)

// wrongContent means that something has arrived, but not what the project has released.
type wrongContent struct{ problem string }

func (e *wrongContent) Error() string { return e.problem }

// explain adds the next action to the error of a download.
func (p place) explain(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil {
		return err
	}
	if c, ok := errors.AsType[*source.ChecksumError](err); ok {
		err = &wrongContent{fmt.Sprintf("%s has the SHA-256 %s, want %s", c.Name, c.Got, c.Want)}
	}
	_, wrong := errors.AsType[*wrongContent](err)
	_, local := errors.AsType[*fs.PathError](err)
	switch status := statusOf(err); {
	case local:
		return err
	case wrong && p.mirrored:
		return fmt.Errorf("%w; replace the mirror's copy with the one from %s", err, p.host)
	case wrong:
		return fmt.Errorf("%w; try again, and check whether a proxy changes downloads from %s", err, p.host)
	case status == http.StatusNotFound:
		return p.missing()
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return fmt.Errorf(`%w; check the version, and that this machine may read from there (for a registry, run "docker login")`, err)
	case p.mirrored:
		return fmt.Errorf("%w; check that the mirror for %s is running, and its address in --upstream-mirror", err, p.host)
	}
	return fmt.Errorf("%w; check the network and HTTPS_PROXY, or pass --upstream-mirror %s=URL", err, p.host)
}

// explainOpen is like explain for an error of the file system of a mirror.
func (p place) explainOpen(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return p.missing()
	}
	return err
}

func (p place) missing() error {
	if p.mirrored {
		return fmt.Errorf("%s does not exist; check that the project has released this version, and copy it from %s to the mirror", p, p.host)
	}
	return fmt.Errorf("%s does not exist; choose a version that the project has released", p)
}

// statusOf returns the HTTP status of an error from a web server or a registry, or 0.
func statusOf(err error) int {
	if e, ok := errors.AsType[*source.StatusError](err); ok {
		return e.Code
	}
	if e, ok := errors.AsType[*transport.Error](err); ok {
		return e.StatusCode
	}
	return 0
}
