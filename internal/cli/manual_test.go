package cli

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/model"
)

func TestErrorsLinkToTheManualOfTheTarget(t *testing.T) {
	for target, want := range map[string]string{
		"https://127.0.0.1:9443": "Next: see https://127.0.0.1:9443/manual/hosts/images#formats, or ask\n",
		"":                       "Next: see /manual/hosts/images#formats on the server, or ask\n",
	} {
		fail := &cobra.Command{Use: "fail", RunE: func(*cobra.Command, []string) error {
			return model.Errorf(model.CodeInvalidEntity, "no agent").WithAction("see /manual/hosts/images#formats on the server, or ask")
		}}
		variables := map[string]string{"PLEIAD_TARGET": target, "PLEIAD_CONFIG": filepath.Join(t.TempDir(), "config.json")}
		var out strings.Builder
		Run(t.Context(), Env{Stdout: &out, Stderr: &out, Getenv: func(name string) string { return variables[name] }}, []string{"fail"}, fail)
		if !strings.HasSuffix(out.String(), want) {
			t.Errorf("target %q: got %q, want %q", target, out.String(), want)
		}
	}
}
