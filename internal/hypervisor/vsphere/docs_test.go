package vsphere

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestGuideMatchesDriver(t *testing.T) {
	data, err := os.ReadFile("../../../docs/hosts/vsphere.md")
	if err != nil {
		t.Fatal(err)
	}
	guide := strings.ReplaceAll(string(data), "\\\n", "")
	got := strings.Fields(regexp.MustCompile(`govc role\.create .*`).FindString(guide))
	if want := Role(true).Command; !slices.Equal(got, strings.Fields(want)) {
		t.Errorf("the guide has the role\n%s\nwant\n%s", strings.Join(got, " "), want)
	}
	for _, s := range new(Connector).Describe().Settings {
		if !strings.Contains(guide, "| `"+s.Key+"` |") {
			t.Errorf("the guide has no row for the setting %s", s.Key)
		}
	}
}
