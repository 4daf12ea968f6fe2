package bootstrap

import (
	"bytes"
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"
)

// LXD 5.21.4 and later parse the user data, and serve it to the guest as block YAML.
func TestReencodedUserData(t *testing.T) {
	data, err := UserData(valid())
	if err != nil {
		t.Fatal(err)
	}
	block, err := yaml.JSONToYAML(bytes.TrimPrefix(data, header))
	if err != nil {
		t.Fatal(err)
	}
	for name, added := range map[string]string{
		"as it is":        "",
		"with an SSH key": "users:\n- name: ada\n  ssh_authorized_keys:\n  - ssh-ed25519 AAAA # a comment\n",
	} {
		got, err := ParseUserData([]byte(string(header) + added + string(block)))
		if err != nil || !reflect.DeepEqual(got, valid()) {
			t.Errorf("%s: got %+v, error %v; want %+v", name, got, err, valid())
		}
	}
}
