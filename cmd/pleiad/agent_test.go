//go:build linux

package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/model"
)

func TestProgramIsTheAgentUnderItsName(t *testing.T) {
	for _, line := range []string{"/usr/local/bin/pleiad-agent --revision", "pleiad agent --revision"} {
		var out strings.Builder
		env := cli.Env{Stdout: &out, Stderr: &out, Getenv: func(string) string { return "" }}
		code := cli.Run(t.Context(), env, arguments(strings.Fields(line)), commands()...)
		if want := fmt.Sprintln(model.NodeRevision); code != 0 || out.String() != want {
			t.Errorf("%s: got exit code %d and %q, want 0 and %q", line, code, out.String(), want)
		}
	}
}
