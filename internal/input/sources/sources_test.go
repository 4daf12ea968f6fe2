package sources

import (
	"fmt"
	"strings"
	"testing"
)

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"10.1.0.0/16, 192.0.2.7\r\n Cluster:Web,,vm:jump,": "{[10.1.0.0/16 192.0.2.7/32] [cluster:web vm:jump]}",
		"0.0.0.0/0":                  "{[0.0.0.0/0] []}",
		" None ":                     "{[] []}",
		",":                          "must have an entry",
		"none, vm:a":                 "cannot have other entries",
		"cluster: web":               "needs a name after the colon",
		"web":                        "no cluster:NAME",
		"10.1.2.3/16":                "write 10.1.0.0/16, or 10.1.2.3 for one address",
		"10.1.0.0/33":                "is no address",
		"010.1.0.0/16":               "is no address",
		"fd00::/8":                   "is not IPv4",
		"::ffff:1.2.3.4":             "is not IPv4",
		"1.2.3.4 } accept":           `"}" is no address`,
		strings.Repeat("vm:a ", 101): "at most 100 entries",
	} {
		list, err := Parse(text)
		got := fmt.Sprint(list)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestCompact(t *testing.T) {
	list, err := Parse("10.1.2.3 10.2.0.0/16 10.1.0.0/24 10.1.0.0/16 9.0.0.1 9.0.0.1")
	if got, want := fmt.Sprint(Compact(list.Ranges)), "[9.0.0.1/32 10.1.0.0/16 10.2.0.0/16]"; got != want || err != nil {
		t.Errorf("got %s and %v, want %s", got, err, want)
	}
}
