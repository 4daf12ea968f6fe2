package server

import (
	"context"
	"errors"
	"os"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/control"
)

// setupLinkFile is the name of the link's file in the data directory.
const setupLinkFile = "setup.link"

// writeSetupLink returns a new link and writes it to a file, if the installation needs its first
// administrator. Otherwise it removes the file of an earlier start.
func writeSetupLink(ctx context.Context, c *control.Controller, file, publicURL string) (string, error) {
	link, err := c.Accounts.SetupLinkIfNeeded(ctx)
	if err != nil {
		return "", err
	}
	if link == nil {
		if err := os.Remove(file); !errors.Is(err, os.ErrNotExist) {
			return "", err
		}
		return "", nil
	}
	// Browsers do not send a fragment, so the token stays out of proxies' logs.
	text := publicURL + "/setup#" + link.Token
	return text, atomicfile.Write(file, []byte(text+"\n"), 0o600)
}
