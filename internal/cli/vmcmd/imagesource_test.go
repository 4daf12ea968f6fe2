package vmcmd

import (
	"compress/gzip"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"testing"
)

func gzipped(t *testing.T, content string) string {
	t.Helper()
	var out strings.Builder
	w := gzip.NewWriter(&out)
	_, err := io.WriteString(w, content)
	if err := errors.Join(err, w.Close()); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestUserDataFile(t *testing.T) {
	flags := vmFlags{userData: writeFile(t, filepath.Join(t.TempDir(), "user-data.gz"), gzipped(t, "\ufeff#!/bin/sh\r\n"))}
	if got, err := flags.readUserData(); got != "#!/bin/sh\n" {
		t.Errorf("got %q, %v, want the plain script", got, err)
	}
}
