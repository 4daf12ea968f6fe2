// Package cloudsfile reads OpenStack's clouds.yaml. Unlike OpenStack's own readers, it does not
// add what the environment or other files say, so that a credential goes only where its file points.
package cloudsfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

// Cloud is an entry of the file, in the terms of a host.
type Cloud struct {
	// Address is Keystone's, without a path.
	Address string
	// ID and Secret are an application credential. The secret is empty if the user keeps it elsewhere.
	ID, Secret string
	// Settings are those of the driver.
	Settings map[string]string
}

type entry struct {
	Auth struct {
		URL    string `yaml:"auth_url"`
		ID     string `yaml:"application_credential_id"`
		Secret string `yaml:"application_credential_secret"`
	} `yaml:"auth"`
	Region       string `yaml:"region_name"`
	Interface    string `yaml:"interface"`
	EndpointType string `yaml:"endpoint_type"`
}

// ErrWhich means that the file has clouds, but the name selects none of them.
var ErrWhich = errors.New("choose one of the clouds")

// Read returns the cloud with a name, or the only one if the name is empty. Its errors have no secrets.
func Read(file string, data []byte, name string) (Cloud, error) {
	documents, err := yamlfile.Parse(file, data)
	if err != nil {
		return Cloud{}, err
	}
	var content struct {
		Clouds map[string]entry `yaml:"clouds"`
	}
	if len(documents) != 1 || documents[0].Decode(&content) != nil || len(content.Clouds) == 0 {
		return Cloud{}, fmt.Errorf("%s is not a clouds.yaml; use the file that OpenStack's dashboard offers for a new application credential", file)
	}
	names := slices.Sorted(maps.Keys(content.Clouds))
	if name == "" && len(names) == 1 {
		name = names[0]
	}
	found := input.Find(names, input.Word(name), func(name string) string { return name })
	if found == nil {
		return Cloud{}, fmt.Errorf("%w in %s: %s", ErrWhich, file, input.Alternatives(names))
	}
	cloud, err := content.Clouds[*found].cloud()
	if err != nil {
		return Cloud{}, fmt.Errorf("%s: cloud %s: %w", file, *found, err)
	}
	return cloud, nil
}

func (e entry) cloud() (Cloud, error) {
	keystone, err := url.Parse(input.Word(e.Auth.URL))
	switch {
	case err != nil || keystone.Scheme != "https" || keystone.Host == "" || keystone.User != nil:
		return Cloud{}, errors.New("auth_url must be an https URL, such as https://cloud.example:5000/v3")
	case e.Auth.ID == "":
		return Cloud{}, errors.New("application_credential_id is missing, and Pleiad takes no user's password; run 'openstack application credential create pleiad'")
	}
	settings := map[string]string{
		"region": input.Word(e.Region), "interface": strings.TrimSuffix(input.Word(cmp.Or(e.Interface, e.EndpointType)), "URL"),
	}
	if base := strings.TrimSuffix(strings.TrimRight(keystone.Path, "/"), "/v3"); base != "" {
		settings["identity-path"] = base + "/v3"
	}
	maps.DeleteFunc(settings, func(_, value string) bool { return value == "" })
	return Cloud{Address: keystone.Host, ID: input.Word(e.Auth.ID), Secret: e.Auth.Secret, Settings: settings}, nil
}
