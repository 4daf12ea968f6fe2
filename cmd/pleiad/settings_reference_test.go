//go:build linux

package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/server/settings"
	"github.com/pleiad/pleiad/test/manual"
)

const settingsIntroduction = "Each setting is a key in `" + settings.DefaultFile + "`, an environment variable, and a flag of\n" +
	"`pleiad server`. A flag overrides the variable, and the variable overrides the file. `--config` or\n" +
	"`" + settings.FileVariable + "` names another file. See [Running a server](../operate/server.md#settings).\n\n"

func TestSettingsReference(t *testing.T) {
	body := settingsIntroduction + manual.Header("key", "variable", "flag", "default", "meaning")
	flags := new(serverSettings).flags()
	flags.SortFlags = false
	flags.VisitAll(func(f *pflag.Flag) {
		_, usage := pflag.UnquoteUsage(f)
		meaning, byDefault, _ := strings.Cut(usage, " (default: ")
		byDefault = strings.TrimSuffix(byDefault, ")")
		if f.DefValue != "" && f.DefValue != "[]" {
			byDefault = "`" + strings.Replace(f.DefValue, "h0m0s", "h", 1) + "`"
		}
		if slices.Contains(reloadable, f.Name) {
			meaning += "; SIGHUP reloads it"
		}
		body += manual.Row("`"+f.Name+"`", "`"+settings.Variable(f.Name)+"`", "`--"+f.Name+"`", byDefault, meaning)
	})
	manual.CheckReference(t, "settings", "Server settings", body)
}
