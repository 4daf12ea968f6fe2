package setupcmd

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/server/localserver"
)

// findLocalServer returns the server on this machine, or a noServerError.
func findLocalServer(getenv func(string) string) (*localServer, error) {
	found, err := localserver.Find(getenv)
	if errors.Is(err, localserver.ErrNone) {
		return nil, noServerError{err}
	}
	if err != nil {
		return nil, err
	}
	token, err := kit.ReadText(found.TokenFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read the administrator's token: %w", err)
	}
	return &localServer{found.URL, found.PublicURL, found.Fingerprint, found.SealKey, strings.TrimSpace(string(token))}, nil
}
