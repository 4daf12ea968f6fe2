//go:build linux

package main

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/flagvalue"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/server/settings"
	"github.com/pleiad/pleiad/kinds"
)

// place is a flag, a setting or a field. read gives it a text, and returns what the program then has.
type place struct {
	name string
	rule input.Rule
	read func(text string) (any, error)
}

// TestEveryValue tries the spellings of docs/reference/input.md, and values out of range, wherever Pleiad takes a value.
func TestEveryValue(t *testing.T) {
	t.Setenv("HOME", "/home/ada")
	for surface, places := range map[string][]place{
		"flags": flagPlaces(t), "server": serverPlaces(t), "fields": fieldPlaces(), "settings of kinds": kindPlaces(t),
	} {
		if t.Logf("%s: %d", surface, len(places)); len(places) < 10 {
			t.Errorf("%s: got %d places, want many more", surface, len(places))
		}
		for _, p := range places {
			checkUnit(t, p)
			same, wrong := spellings(t, p.rule)
			checkSpellings(t, p, same, wrong)
		}
	}
}

func checkSpellings(t *testing.T, p place, same, wrong []string) {
	t.Helper()
	want, err := p.read(same[0])
	if err != nil {
		t.Errorf("%s: got %v for %.40q, want no error", p.name, err, same[0])
		return
	}
	for _, text := range same[1:] {
		if got, err := p.read(text); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v and %v for %q, want the same as for %q", p.name, got, err, text, same[0])
		}
	}
	for _, text := range wrong {
		if _, err := p.read(text); err == nil {
			t.Errorf("%s: got no error for %.40q, want one", p.name, text)
		}
	}
}

var (
	namedLikeSize = regexp.MustCompile(`(Gb|disk-size)$`)
	namedLikeTime = regexp.MustCompile(`(?i)(timeout|lifetime|retention|validity|ttl|interval)$`)
	namedLikePort = regexp.MustCompile(`(\bport|Port)$`)
)

// checkUnit finds a value whose author has forgotten its rule.
func checkUnit(t *testing.T, p place) {
	t.Helper()
	switch r := p.rule; {
	case namedLikeSize.MatchString(p.name) && r.Type != input.TypeGigabytes,
		namedLikeTime.MatchString(p.name) && r.Type != input.TypeDuration && r.Type != input.TypeSeconds,
		namedLikePort.MatchString(p.name) && r.Max != "65535":
		t.Errorf("%s: got the rule %v, want one with the unit and the range that the name implies", p.name, r)
	}
}

// spellings returns texts that mean the same under a rule, and texts that it must refuse.
func spellings(t *testing.T, r input.Rule) (same, wrong []string) {
	t.Helper()
	if len(r.Choices) > 0 {
		word := r.Choices[0]
		return []string{word, strings.ToUpper(word), " " + word + "\r", word[:1] + "_" + word[1:]}, []string{"nonesuch"}
	}
	if r.IsNumeric() {
		return numberSpellings(r)
	}
	if limit, err := strconv.Atoi(r.Max); err == nil {
		return []string{strings.Repeat("ü", limit)}, []string{strings.Repeat("ü", limit+1)}
	}
	switch r.Type {
	case input.TypeText:
		return []string{"0123"}, nil
	case input.TypeWord:
		return []string{"warn", " warn\r"}, nil
	case input.TypeList:
		return []string{"a,b", "a, b", "a,b,"}, nil
	case input.TypeBool:
		return []string{"true", "True", "YES", "on", "1", "true\r"}, []string{"maybe"}
	case input.TypeVersion:
		return []string{"v1.2.3", "1.2.3"}, nil
	case input.TypePath:
		return []string{"a/b", "./a/b", "a/b/"}, nil
	case input.TypeFile:
		return []string{"/home/ada/a b", "~/a b", "'/home/ada/a b' ", `"/home/ada/a b"`}, []string{"~bob/a"}
	case input.TypeHost:
		return []string{"a.example", "https://a.example/"}, []string{"a.example:443", "a;b", "10.0.0.256", "10.0.0.0/8"}
	case input.TypeListen:
		return []string{":443", "443", "https://:443"}, []string{":70000", ":abc", "a.example", "http://a:80"}
	}
	t.Fatalf("got the type %s, want spellings for it in this test", r.Type)
	return nil, nil
}

func numberSpellings(r input.Rule) (same, wrong []string) {
	if r.Type == input.TypeDuration {
		wrong = []string{"30", "1M", "-90d", "1000y"}
		if r.Max != "" {
			wrong = append(wrong, r.Max+"1s")
		}
		return []string{"24h", "1d", "1 day", "23h 60m", "24h\r"}, wrong
	}
	wrong = []string{"1,5x", "1e400"}
	least, err := strconv.Atoi(r.Min)
	if err == nil {
		wrong = append(wrong, strconv.Itoa(least-1))
	}
	n := max(least, 60)
	if most, err := strconv.Atoi(r.Max); err == nil {
		n, wrong = min(n, most), append(wrong, strconv.Itoa(most+1))
	}
	withUnits := map[input.Type][]string{
		input.TypeGigabytes: {"%dGB", "%dGi", "%d g"}, input.TypeSeconds: {"%ds", "%d seconds"}, input.TypePercent: {"%d%%"},
	}
	for _, form := range append([]string{"%d", "0%d", "%d.0", " %d\r"}, withUnits[r.Type]...) {
		same = append(same, fmt.Sprintf(form, n))
	}
	return same, wrong
}

// flagPlaces takes the flags from a running command line.
func flagPlaces(t *testing.T) (places []place) {
	var collect func(*cobra.Command)
	collect = func(c *cobra.Command) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if f.Annotations[cobra.FlagSetByCobraAnnotation] == nil && !strings.HasPrefix(f.Usage, "same as --") {
				places = append(places, place{c.CommandPath() + " --" + f.Name, flagvalue.RuleOf(f), func(text string) (any, error) { return setFlag(f, text) }})
			}
		})
		for _, child := range c.Commands() {
			if child.Name() != "completion" { // cobra's own
				collect(child)
			}
		}
	}
	probe := &cobra.Command{Use: "probe", Run: func(c *cobra.Command, _ []string) { collect(c.Root()) }}
	cli.Run(t.Context(), cli.Env{Stdout: io.Discard, Stderr: t.Output()}, []string{"probe"}, append(commands(), probe)...)
	return places
}

func setFlag(f *pflag.Flag, text string) (any, error) {
	if list, ok := f.Value.(pflag.SliceValue); ok {
		_ = list.Replace(nil) // it has no item to refuse
	}
	if f.Value.Type() == "stringToString" {
		text += "=" + text
	}
	err := f.Value.Set(text)
	return f.Value.String(), err
}

// serverPlaces has each setting in the file, under a key in another spelling, and in the environment.
func serverPlaces(t *testing.T) (places []place) {
	file := filepath.Join(t.TempDir(), "server.yaml")
	read := func(name, content string, env map[string]string) (any, error) {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		flags := new(serverSettings).flags()
		sources, err := settings.Read(file, func(name string) string { return env[name] })
		err = errors.Join(err, sources.Validate(flags), sources.Apply(flags))
		return flags.Lookup(name).Value.String(), err
	}
	new(serverSettings).flags().VisitAll(func(f *pflag.Flag) {
		key := strings.TrimPrefix(settings.Variable(f.Name), "PLEIAD_")
		places = append(places,
			place{"server.yaml " + f.Name, flagvalue.RuleOf(f), func(text string) (any, error) { return read(f.Name, fmt.Sprintf("%s: %q", key, text), nil) }},
			place{settings.Variable(f.Name), flagvalue.RuleOf(f), func(text string) (any, error) {
				return read(f.Name, "", map[string]string{settings.Variable(f.Name): text})
			}})
	})
	return places
}

// fieldPlaces has every field of every YAML file, under keys in capitals. The value follows a |, so it needs no quotes.
func fieldPlaces() (places []place) {
	for file, format := range yamlfile.Formats() {
		var collect func(name, start, indent string, s *yamlfile.Shape)
		collect = func(name, start, indent string, s *yamlfile.Shape) {
			if s == nil {
				return
			}
			for key, field := range s.Keys {
				collect(name+" "+key, start+"\n"+indent+strings.ToUpper(key)+":", indent+"  ", field)
			}
			collect(name, start+"\n"+indent+"-", indent+"  ", s.Items)
			collect(name+" *", start+"\n"+indent+"key:", indent+"  ", s.Entry)
			if s.Rule != nil && !s.OwnNotation {
				places = append(places, place{name, *s.Rule, func(text string) (any, error) {
					v := reflect.New(format).Interface()
					_, err := yamlfile.Decode(file, []byte(start+" |\n"+indent+text), v)
					return v, err
				}})
			}
		}
		collect(file, "", "", yamlfile.ShapeOf(format))
	}
	return places
}

func kindPlaces(t *testing.T) (places []place) {
	files, _ := fs.Glob(kinds.Shipped, "*/kind.yaml") // the pattern is valid
	for _, file := range files {
		k, err := kinds.Load(kinds.Folder(filepath.Dir(file)))
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range k.Describe().Settings {
			p := place{file + " " + s.Name + "=", s.Rule(), func(text string) (any, error) {
				_, unknown := s.Rule().Read(text)
				value, err := addon.ParseValue(s, addon.Normalize(s, text))
				return value, errors.Join(unknown, err)
			}}
			if s.Pattern == "" {
				places = append(places, p)
			} else if strings.Contains(s.Pattern, "gb") {
				checkSpellings(t, p, []string{"1536mb", "1536MB", "1.5 GB", "1536Mi"}, []string{"1536", "1,5GB"})
			}
		}
	}
	return places
}

func TestAuditLogIsBesideTheSettings(t *testing.T) {
	dir := t.TempDir()
	for text, want := range map[string]string{"audit.jsonl": dir + "/audit.jsonl", "Syslog": "syslog", "Syslog:a.sock": "syslog:" + dir + "/a.sock"} {
		s, file := new(serverSettings), filepath.Join(dir, "server.yaml")
		err := os.WriteFile(file, []byte("audit-log: "+text), 0o600)
		if err := errors.Join(err, fill(s.flags(), file)); err != nil || s.AuditLog != want {
			t.Errorf("%s: got %q and %v, want %q", text, s.AuditLog, err, want)
		}
	}
}
