package sbom

import (
	"bytes"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestList(t *testing.T) {
	self, err := os.Executable()
	check(t, err)
	program, err := os.ReadFile(self)
	check(t, err)
	root := t.TempDir()
	check(t, os.CopyFS(root, fstest.MapFS{
		"usr/lib/os-release": {Data: []byte("ID=debian\nVERSION_ID=\"12\"\n")},
		"var/lib/dpkg/status": {Data: []byte(`Package: libstdc++6
Status: install ok installed
Architecture: amd64
Source: gcc-12 (12.2.0-14)
Version: 1:12.2.0-14+deb12u1
Description: a library
 Version: this line continues the description

Package: removed
Status: deinstall ok config-files
Version: 1
`)},
		"snapshots/1/etc/os-release":               {Data: []byte("ID=alpine\nVERSION_ID=3.24.0\n")},
		"snapshots/1/lib/apk/db/installed":         {Data: []byte("P:musl\nV:1.2.5-r0\nA:x86_64\n\n")},
		"snapshots/2/var/lib/dpkg/status.d/tzdata": {Data: []byte("Package: tzdata\nVersion: 2026a-1\n")},
		"snapshots/2/program":                      {Data: program, Mode: 0o755},
		"usr/bin/script":                           {Data: []byte("#!/bin/sh\n"), Mode: 0o755},
	}))
	var l List
	check(t, l.AddTree(t.Context(), root))
	l.AddDebianStatus("Package: linux-image-6.1.0\nVersion: 6.1.1-1\n", root)
	l.AddApplication("nomad", "1.6.3")
	l.AddContainer("images.example/traefik:v3@sha256:abc")
	var out bytes.Buffer
	check(t, l.Write(&out, "kubernetes", "v1.37.1"))

	var bom cdx.BOM
	check(t, cdx.NewBOMDecoder(&out, cdx.BOMFileFormatJSON).Decode(&bom))
	var got []string
	for _, c := range *bom.Components {
		got = append(got, c.BOMRef)
		if c.Properties != nil {
			got = append(got, fmt.Sprint(c.Name, *c.Properties))
		}
		if c.Components != nil {
			for _, nested := range *c.Components {
				got = append(got, c.Name+" have "+nested.PackageURL)
			}
		}
	}
	for _, want := range []string{
		"pkg:deb/debian/libstdc%2B%2B6@1%3A12.2.0-14%2Bdeb12u1?arch=amd64&distro=debian-12&upstream=gcc-12%4012.2.0-14",
		"libstdc++6[{aquasecurity:trivy:SrcName gcc-12} {aquasecurity:trivy:SrcVersion 12.2.0-14}]",
		"operating-system:debian@12",
		"pkg:deb/debian/linux-image-6.1.0@6.1.1-1?distro=debian-12",
		"container images have pkg:deb/debian/tzdata@2026a-1",
		"container images have pkg:apk/alpine/musl@1.2.5-r0?arch=x86_64&distro=alpine-3.24.0",
		"pkg:golang/stdlib@" + strings.Fields(strings.TrimPrefix(runtime.Version(), "go"))[0],
		"application:nomad@1.6.3",
		"container:images.example/traefik:v3@sha256:abc",
	} {
		if !slices.Contains(got, want) {
			t.Errorf("got %q, want %s in it", got, want)
		}
	}
	if strings.Contains(strings.Join(got, " "), "removed") {
		t.Errorf("got %q, want no package that was removed", got)
	}
}
