package nodeimage

import (
	"fmt"
	"os"
	"regexp"
	"testing"
	"testing/fstest"
)

// This machine stands in for the image.
func TestNeedsAreCheckedInTheImage(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("chroot needs root")
	}
	f, err := loadFolder(fstest.MapFS{
		"recipe.yaml":                          {Data: []byte("version: v1.0.0")},
		"files/etc/systemd/system/own.service": {Data: []byte("[Service]\nUser=absent1\nExecStart=/usr/bin/absent2 -v\n")},
		"files/usr/lib/own.sh":                 {Data: []byte("shared() { :; }")},
		"scripts/ready.sh":                     {Data: []byte("own() { sync; }\nown\ntimeout 5 absent3 | cat\nif false; then maybe; fi\nwritten\nshared\ncompgen\npleiad-agent\n")},
		"kind.yaml": {Data: []byte(`type: OWN
endpoint: {scheme: tcp, port: 1}
roles:
  - name: a
    group: controlPlane
    ports: [1]
    ready: scripts/ready.sh
    files: {/usr/bin/written: {text: a, owner: root}, /b: {text: b, owner: absent4}}
    services: [own, {unit: optional, when: .Node.Founder}]`)},
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = f.checkNeeds(t.Context(), "/")
	got := regexp.MustCompile(`(?m): .*the image has no|: the image has no|;.*`).ReplaceAllString(fmt.Sprint(err), "")
	const want = `kind.yaml:9 unit own.service
kind.yaml:8 user absent4
scripts/ready.sh:3 program absent3
files/etc/systemd/system/own.service:2 user absent1
files/etc/systemd/system/own.service:3 program /usr/bin/absent2`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestImageVersionOf(t *testing.T) {
	for debian, want := range map[string]string{"17.6-0+deb13u1": "v17.6.0", "5:7.0.15-1~deb12u1": "v7.0.15", "2025b-1": "", "": ""} {
		if got := imageVersionOf(debian); got != want {
			t.Errorf("%q: got %q, want %q", debian, got, want)
		}
	}
}
