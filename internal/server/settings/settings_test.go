package settings

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/pflag"
	"golang.org/x/text/encoding/unicode"
)

func newFlags() *pflag.FlagSet {
	f := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.String("data-dir", "/default", "`DIRECTORY`")
	f.String("listen", ":9443", "")
	f.String("tls-cert", "", "`FILE`")
	f.StringSlice("advertise", nil, "")
	f.Bool("allow", false, "")
	f.Duration("audit-retention", 0, "")
	f.Uint32("backup-limit", 10, "")
	return f
}

// load applies a file, an environment and a command line. In the result, DIR is the file's directory.
func load(t *testing.T, content string, env map[string]string, args ...string) (values map[string]string, failure string) {
	t.Helper()
	dir, flags := t.TempDir(), newFlags()
	file := filepath.Join(dir, "server.yaml")
	if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := flags.Parse(args); err != nil {
		t.Fatal(err)
	}
	s, err := Read(file, func(name string) string { return env[name] })
	if err == nil {
		err = s.Validate(flags)
	}
	if err == nil {
		err = s.Apply(flags)
	}
	if err != nil {
		return nil, strings.ReplaceAll(err.Error(), dir, "DIR")
	}
	values = map[string]string{}
	flags.VisitAll(func(f *pflag.Flag) { values[f.Name] = strings.ReplaceAll(f.Value.String(), dir, "DIR") })
	return values, ""
}

func TestPrecedence(t *testing.T) {
	got, failure := load(t, "data-dir: /file\nlisten: file\nadvertise: [a, b]\nbackup-limit: 5\n",
		map[string]string{"PLEIAD_DATA_DIR": "/env", "PLEIAD_LISTEN": "env", "PLEIAD_ADVERTISE": "c, d"}, "--listen", "flag")
	for name, want := range map[string]string{"listen": "flag", "data-dir": "/env", "advertise": "[c,d]", "backup-limit": "5", "allow": "false"} {
		if got[name] != want {
			t.Errorf("%s: got %q %s, want %q", name, got[name], failure, want)
		}
	}
}

func TestOrdinaryFiles(t *testing.T) {
	utf16 := func(order unicode.Endianness) string {
		text, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String("listen: é\r\nallow: true\r\n")
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	for _, c := range [][3]string{
		{"", "listen", ":9443"},
		{"# only a comment\n", "listen", ":9443"},
		{"---\n", "listen", ":9443"},
		{"listen:\n", "listen", ":9443"},
		{"\ufefflisten: :443\r\nallow: true\r\n", "listen", ":443"},
		{"\ufeff# comment\r\nlisten: :443\r\n", "listen", ":443"},
		{utf16(unicode.LittleEndian), "listen", "é"},
		{utf16(unicode.BigEndian), "listen", "é"},
		{"listen: 1.10", "listen", "1.10"},
		{"listen: no", "listen", "no"},
		{"advertise: [010, 1e3, on]", "advertise", "[010,1e3,on]"},
		{"advertise: a, b", "advertise", "[a,b]"},
		{"audit-retention: 90d", "audit-retention", "2160h0m0s"},
		{"backup-limit: 010", "backup-limit", "10"},
		{"allow: Yes", "allow", "true"},
		{"listen: &a x\nadvertise: [*a]", "advertise", "[x]"},
		{"tls-cert: tls/cert.pem", "tls-cert", "DIR/tls/cert.pem"},
	} {
		if got, failure := load(t, c[0], nil); got[c[1]] != c[2] {
			t.Errorf("%q: got %s=%q %s, want %q", c[0], c[1], got[c[1]], failure, c[2])
		}
	}
}

func TestMistakes(t *testing.T) {
	for content, want := range map[string]string{
		"\nlisen: x":                `DIR/server.yaml:2: unknown key "lisen"; did you mean "listen"?`,
		"dataDir: x\ndata_dir: y":   "DIR/server.yaml:2: data-dir is already set in line 1",
		"tls-certificate: x":        `did you mean "tls-cert"?`,
		"colour: x\nflavour: y":     `DIR/server.yaml:2: unknown key "flavour"; the keys are the flags`,
		"allow: maybe":              `DIR/server.yaml:1: allow: "maybe" is neither true nor false`,
		"audit-retention: 90":       `"90" has no unit; add s, m, h or d`,
		"backup-limit: -1":          "must be 0 or more (was -1)",
		"listen: [a]":               "listen: takes one value",
		"listen:\n  port: 1":        "listen: takes no keys",
		"advertise:\n- a\n- b: c":   "item in line 3",
		"listen: a\n---\nlisten: b": "DIR/server.yaml:3: listen is already set in line 1",
		"listen=x":                  `DIR/server.yaml:1: each setting must have the form "key: value"`,
		"allow: true\n\tlisten: x":  "DIR/server.yaml:2: found a tab",
		"allow: true\n---\nx: y":    `DIR/server.yaml:3: unknown key "x"`,
	} {
		if _, got := load(t, content, nil); !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", content, got, want)
		}
	}
	const want = `PLEIAD_ALLOW: "2" is neither true nor false`
	if _, got := load(t, "", map[string]string{"PLEIAD_ALLOW": "2"}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	missing := filepath.Join(t.TempDir(), "missing.yaml")
	if _, err := Read("", func(string) string { return missing }); err == nil || !strings.Contains(err.Error(), missing) {
		t.Errorf("got %v, want an error that names %s", err, missing)
	}
}

func FuzzFile(f *testing.F) {
	f.Add([]byte("listen: &a x\nadvertise: [*a]\nallow: yes\n---\nbackup-limit: 3"))
	f.Fuzz(func(t *testing.T, content []byte) {
		entries, err := parse("server.yaml", content)
		s := Sources{func(string) string { return "" }, entries}
		for _, err := range []error{err, s.Validate(newFlags()), s.Apply(newFlags())} {
			if err != nil && !strings.HasPrefix(err.Error(), "server.yaml") {
				t.Errorf("got %q, want an error that names the file", err)
			}
		}
	})
}
