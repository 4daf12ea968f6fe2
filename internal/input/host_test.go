package input

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/url"
	"strings"
	"testing"
)

func TestHostAddress(t *testing.T) {
	for text, want := range map[string]Host{
		" vc01.example.com\r\n":      {Address: "vc01.example.com"},
		"10.0.0.5:8443/":             {Address: "10.0.0.5:8443"},
		"fd00::1":                    {Address: "fd00::1"},
		"https://[fd00::1]":          {Address: "fd00::1"},
		"https://[fd00::1]:8443/1.0": {Address: "[fd00::1]:8443", Driver: "lxd"},
		"HTTPS://vc/SDK/":            {Address: "vc", Driver: "vsphere"},
		"https://cloud:5000/v3/":     {Address: "cloud:5000", Driver: "openstack"},
		"cloud/identity/v3":          {Address: "cloud", Driver: "openstack"},
		"rack:6443/v1":               {Address: "rack:6443", Driver: "ironic"},
		"vc:444/sdk":                 {Address: "vc:444", Driver: "vsphere"},
		"https://vc/ui/app/host;nav=h/urn:vmomi:x?a#b": {Address: "vc"},
		"ops@vsphere.local:a:b@c%2F@vc/sdk":            {Address: "vc", Username: "ops@vsphere.local", Password: "a:b@c/", Driver: "vsphere"},
		"https://root@esx":                             {Address: "esx", Username: "root"},
		"unix:/run/lxd.socket":                         {Address: "unix:/run/lxd.socket"},
		"unix:///run/lxd.socket":                       {Address: "unix:/run/lxd.socket"},
		"qemu+ssh://ops@kvm1:22/system":                {Address: "qemu+ssh://ops@kvm1:22/system", Driver: "libvirt"},
		"other://a":                                    {Address: "other://a"},
	} {
		if got, err := HostAddress(text); got != want || err != nil {
			t.Errorf("%q: got %+v and %v, want %+v", text, got, err, want)
		}
	}
	for text, want := range map[string]string{
		"": "must be a host name", "a b": "must be a host name", "https://": "must be a host name", "root:hunter2@": "must be a host name",
		"root:hunter2": "must have a port", "vc:0/sdk": "must have a port", "http://root:hunter2@vc": "https://",
		"https://root:hunter2@vc/proxy/sdk": "has a path", "https://root:hunter2#1@vc": "before an @", "root:hunter2%@vc": "before an @",
		"https://vc/ui/search?q=me@other.example": "before an @", "qemu+ssh://ops:hunter2@kvm1": "must not contain a password",
		"unix://": "absolute path", "unix:x": "absolute path",
	} {
		if _, err := HostAddress(text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter") {
			t.Errorf("%q: got %v, want %q without the password", text, err, want)
		}
	}
}

func TestEverySpellingOfAHost(t *testing.T) {
	random := rand.New(rand.NewPCG(23, 15))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	for range 2000 {
		want := Host{Address: pick("vc", "vc-1.example.com", "10.0.0.5")}
		if random.IntN(2) == 0 {
			want.Address = net.JoinHostPort(pick(want.Address, "fd00::5"), fmt.Sprint(1+random.IntN(65535)))
		}
		login := ""
		if random.IntN(2) == 0 {
			want.Username = pick("root", "ops@vsphere.local", `CORP\ops`)
			for range 1 + random.IntN(12) {
				want.Password += string(rune(' ' + random.IntN(200)))
			}
			login = url.UserPassword(want.Username, want.Password).String() + "@"
		}
		text := pick("", " ") + pick("", "https://") + login + want.Address + pick("", "/", "/sdk", "/ui/#/login", "/1.0") + pick("", "\r\n")
		got, err := HostAddress(text)
		if got.Driver = ""; got != want || err != nil {
			t.Fatalf("%q: got %+v and %v, want %+v", text, got, err, want)
		}
	}
}

// An accepted address names a single host, is safe to use in a URL, and reads as itself.
func FuzzHostAddress(f *testing.F) {
	for _, s := range []string{
		"h1:8443", "fd00::1", "[fd00::1]:8443", "unix:/run/lxd.socket", "unix:x", "unix:////", "", ":", "a:b:c", "h1:", "[::1", "a:b@c/sdk", "a?b",
		"fe80::1%eth0", "::% ", "h1:99999", "https://[h]/ui", "qemu:///system", "https://unix:1", strings.Repeat("a", 254),
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		h, err := HostAddress(text)
		if err != nil {
			if len(err.Error()) > 200 {
				t.Errorf("got %v, want a short error", err)
			}
			return
		}
		if again, err := HostAddress(h.Address); again.Address != h.Address || again.Password != "" || err != nil {
			t.Errorf("%q: got %+v and %v for %q, want the same address", text, again, err, h.Address)
		}
		if !h.IsSocket() && !h.IsURI() && (h.Address == "" || strings.ContainsAny(h.Address, "/?#@ \r\n\x00")) {
			t.Errorf("%q: got %q, want a host with an optional port", text, h.Address)
		}
	})
}
