package upstream

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
)

// Mirrors has the places that stand in for hosts. The one for allHosts has a directory for each host.
type Mirrors map[string]place

const allHosts = ""

// place is where something is: at a URL, or else in a file or folder.
type place struct {
	url  *url.URL
	file string
	// host is that of the original address.
	host     string
	mirrored bool
}

func (p place) String() string {
	if p.url != nil {
		return p.url.String()
	}
	return p.file
}

// ParseMirrors reads values of the form [HOST=]URL or [HOST=]FOLDER. HOST must be one of hosts.
func ParseMirrors(texts, hosts []string) (Mirrors, error) {
	mirrors := Mirrors{}
	for _, text := range texts {
		host, target, named := strings.Cut(text, "=")
		var err error
		if !named || strings.Contains(host, "/") {
			host, target = allHosts, text
		} else if host, err = input.Keyword(host, hosts...); err != nil {
			return nil, fmt.Errorf("the host %w", err)
		}
		if _, twice := mirrors[host]; twice {
			return nil, fmt.Errorf("there are two mirrors for %s; remove one", cmp.Or(host, "all hosts"))
		}
		if mirrors[host], err = parsePlace(input.Word(target)); err != nil {
			return nil, err
		}
	}
	return mirrors, nil
}

// parsePlace does not repeat a URL in its errors, because it may contain a password.
func parsePlace(text string) (place, error) {
	if strings.Contains(text, "://") {
		u, err := url.Parse(text)
		switch {
		case err != nil || u.Host == "" || u.Scheme != "https" && u.Scheme != "http":
			return place{}, errors.New("want a folder, or an address that starts with https:// or http://")
		case u.User != nil || u.RawQuery != "" || u.Fragment != "":
			return place{}, errors.New(`the address has credentials or a query; remove them, and use "docker login" for a registry`)
		}
		return place{url: u}, nil
	}
	dir, err := userfile.Path("", text)
	if err != nil {
		return place{}, err
	}
	if info, err := os.Stat(dir); err != nil || !info.IsDir() {
		return place{}, fmt.Errorf("%q is not a folder; correct the path, or start an address with https://", text)
	}
	return place{file: dir}, nil
}

// Find returns the URL or the file in which a mirror has an address, or "" if its host has no mirror.
func (m Mirrors) Find(address string) (where string, isFile bool) {
	if at := m.locate(address); at.mirrored {
		return at.String(), at.url == nil
	}

	return "", false
}

// locate returns where to fetch an address from.
func (m Mirrors) locate(address string) place {
	host, rest, _ := strings.Cut(address, "/")
	at, mirrored := m[host]
	if !mirrored {
		if at, mirrored = m[allHosts]; mirrored {
			rest = address
		} else {
			at.url = &url.URL{Scheme: "https", Host: host}
		}
	}
	at.host, at.mirrored = host, mirrored
	if at.url != nil {
		u := *at.url
		u.Path, u.RawPath = strings.TrimSuffix(u.Path, "/")+"/"+rest, ""
		at.url = &u
	} else {
		at.file = filepath.Join(at.file, filepath.FromSlash(rest))
	}
	return at
}
