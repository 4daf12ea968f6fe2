package kubesettings

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
)

// APIPort is the port of the API at a cluster's own addresses.
const APIPort = "6443"

const maxNames = 32

func readNames(s *Settings, text string) error {
	names := input.List(strings.ReplaceAll(text, " ", ","))
	if len(names) > maxNames {
		return fmt.Errorf("has %d items, limit is %d", len(names), maxNames)
	}
	for _, name := range names {
		if _, err := s.addName(name); err != nil {
			return fmt.Errorf("has a wrong item: %w", err)
		}
	}
	return nil
}

func (s *Settings) addName(text string) (string, error) {
	host, err := input.Rule{Type: input.TypeHost}.Read(text)
	if host = strings.ToLower(strings.TrimSuffix(host, ".")); err == nil && host != "" && !slices.Contains(s.Names, host) {
		s.Names = append(s.Names, host)
	}
	return host, err
}

// errEndpoint does not repeat the text, which may have a password.
var errEndpoint = errors.New("must be HOST, HOST:PORT or a URL without a path, such as k8s.example.com:6443 or https://k8s.example.com")

func readEndpoint(s *Settings, text string) error {
	defaultPort := "443"
	if !strings.Contains(text, "://") {
		text, defaultPort = "https://"+text, APIPort
	}
	u, err := url.Parse(strings.TrimSuffix(text, "/"))
	if err != nil || *u != (url.URL{Scheme: "https", Host: u.Host}) || strings.Contains(u.Host, "*") {
		return errEndpoint
	}
	port, err := input.MustRule("count 1..65535").Read(cmp.Or(u.Port(), defaultPort))
	if err != nil {
		return errors.New("must have a port from 1 to 65535, or none")
	}
	host, err := s.addName(u.Hostname())
	if err != nil || host == "" {
		return errEndpoint
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	s.URL = "https://" + host + ":" + port
	return nil
}
