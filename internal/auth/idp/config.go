package idp

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/userfile"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

func init() { yamlfile.Register[Providers]("providers.yaml") }

// Load reads and validates a file of providers. Paths in it are relative to its directory.
func Load(path string) (Providers, error) {
	data, err := userfile.Read(path, userfile.Medium)
	if err != nil {
		return Providers{}, err
	}
	return parse(filepath.Base(path), data, folder(filepath.Dir(path)))
}

// Parse is like Load for the content of a file in the working directory.
func Parse(data []byte) (Providers, error) { return parse("providers", data, ".") }

func parse(name string, data []byte, dir folder) (Providers, error) {
	documents, err := yamlfile.DecodeAll[Providers](name, data)
	if err != nil && !errors.Is(err, yamlfile.ErrEmpty) {
		return Providers{}, err
	}
	all, taken := Providers{OIDC: map[string]*OIDC{}, LDAP: map[string]*LDAP{}}, map[string]bool{}
	for _, d := range documents {
		if err := completeAll(d.File, "oidc", d.Value.OIDC, taken, dir); err != nil {
			return Providers{}, err
		}
		if err := completeAll(d.File, "ldap", d.Value.LDAP, taken, dir); err != nil {
			return Providers{}, err
		}
		maps.Copy(all.OIDC, d.Value.OIDC)
		maps.Copy(all.LDAP, d.Value.LDAP)
	}
	return all, nil
}

// settings are those of one provider.
type settings interface {
	*OIDC | *LDAP
	// complete validates the settings, reads the files that they name, and adds the defaults.
	complete(dir folder) error
}

func completeAll[S settings](file *yamlfile.File, key string, providers map[string]S, taken map[string]bool, dir folder) error {
	for _, name := range slices.Sorted(maps.Keys(providers)) {
		err := policy.ValidateName("the name", name)
		switch {
		case err != nil:
		case taken[name]:
			err = errors.New("two providers have this name")
		case providers[name] == nil:
			err = errors.New("the settings are missing")
		default:
			err = providers[name].complete(dir)
		}
		if err != nil {
			return file.Errorf(key+"."+name, "%w", err)
		}
		taken[name] = true
	}
	return nil
}

// folder is the directory that relative paths start in.
type folder string

// read returns the value of a setting, or the content of the file that its twin names. key is the
// setting that the result comes from.
func (dir folder) read(setting, value, path string) (data []byte, key string, err error) {
	switch {
	case path == "":
		return []byte(value), setting, nil
	case value != "":
		return nil, setting, fmt.Errorf("%sFile is set too; remove one of them", setting)
	}
	if path, err = userfile.Path(string(dir), path); err == nil {
		data, err = userfile.Read(path, userfile.Medium)
	}
	return data, setting + "File", err
}

// secret returns a secret as it is written in the settings, or as a file has it.
func (dir folder) secret(setting, value, path string) (string, error) {
	if path == "" {
		return value, nil
	}
	data, key, err := dir.read(setting, value, path)
	if err == nil {
		value, err = input.SecretLine(data)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %w", key, err)
	}
	if value == "" {
		return "", fmt.Errorf("%s: %s is empty", key, path)
	}
	return value, nil
}

// trusting returns a TLS configuration that trusts the given CAs, or else those of the machine.
func (dir folder) trusting(ca, path string) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if ca == "" && path == "" {
		return config, nil
	}
	data, key, err := dir.read("ca", ca, path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", key, err)
	}
	certificates, err := input.Certificates(data)
	if err != nil && path == "" && !strings.Contains(ca, "-----") {
		return nil, errors.New("ca contains no PEM certificate; to name a file, use caFile")
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", key, err)
	}
	config.RootCAs = x509.NewCertPool()
	for _, c := range certificates {
		config.RootCAs.AddCert(c)
	}
	return config, nil
}

// words splits the items of a list that were written with commas or spaces between them.
func words(list []string) (all []string) {
	for _, item := range input.List(strings.Join(list, ",")) {
		all = append(all, strings.Fields(item)...)
	}
	return all
}
