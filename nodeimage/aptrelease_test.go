package nodeimage

import (
	"slices"
	"testing"
)

func TestSourcesForAnotherRelease(t *testing.T) {
	const (
		debian13 = "ID=debian\nVERSION_CODENAME=trixie\n"
		trixie   = "deb http://a.example/debian trixie main\ndeb http://a.example/debian trixie-backports main\n" +
			"deb http://a.example/security trixie-security main\n"
	)
	tests := []struct {
		name, system, sources string
		want                  []string
	}{
		{"Debian 13", debian13, trixie, []string{
			"deb http://a.example/debian bookworm main",
			"deb http://a.example/security bookworm-security main",
		}},
		{"the alias stable", "ID=\"debian\"\r\nVERSION_CODENAME='trixie'", "deb http://a.example/debian stable main\n", []string{
			"deb http://a.example/debian bookworm main",
		}},
		{"a source for the suite comes first", debian13, trixie + "deb http://b.example/debian bookworm main\n", []string{
			"deb http://b.example/debian bookworm main",
		}},
		{"a third party's repository", debian13, trixie + "deb [signed-by=/etc/apt/keyrings/b.gpg] http://b.example stable main\n", []string{
			"deb http://a.example/debian bookworm main",
			"deb http://a.example/security bookworm-security main",
		}},
		{"Ubuntu", "ID=ubuntu\nID_LIKE=debian\nVERSION_CODENAME=noble\n", "deb http://a.example/ubuntu noble main\n", nil},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			root := t.TempDir()
			if err := writeFiles(root, map[string]string{"etc/os-release": tt.system, "etc/apt/sources.list": tt.sources}); err != nil {
				t.Fatal(err)
			}
			got, err := sourcesFor(root, "bookworm", "amd64")
			if (err != nil) != (tt.want == nil) || !slices.Equal(got, tt.want) {
				t.Errorf("got %q, %v; want %q", got, err, tt.want)
			}
		})
	}
}
