package cloudsfile

import (
	"fmt"
	"strings"
	"testing"
)

const one = `clouds:
  lab: &lab
    auth_type: v3applicationcredential
    identity_api_version: 3
    auth:
      auth_url: https://cloud.example:5000/v3/
      application_credential_id: 0123
      application_credential_secret: "hush"
`

func TestRead(t *testing.T) {
	const plain = "{cloud.example:5000 0123 hush map[]}"
	two := one + "  east:\n    <<: *lab\n    region_name: East\n    endpoint_type: internalURL\n"
	for name, c := range map[string]struct{ file, cloud, want string }{
		"the only cloud":     {one, "", plain},
		"from Windows":       {"\uFEFF" + strings.ReplaceAll(one, "\n", "\r\n"), "LAB", plain},
		"merged":             {two, "east", "hush map[interface:internal region:East]"},
		"a path":             {strings.Replace(one, "/v3/", "/keystone", 1), "", "identity-path:/keystone/v3"},
		"several clouds":     {two, "", "choose one of the clouds in clouds.yaml: east or lab"},
		"an unknown cloud":   {one, "west", "choose one"},
		"no TLS":             {strings.Replace(one, "https", "http", 1), "", "must be an https URL"},
		"a user's password":  {strings.Replace(one, "application_credential_id", "username", 1), "", "application credential create"},
		"a script":           {"export OS_PASSWORD=hush\n", "", "is not a clouds.yaml"},
		"an empty file":      {"", "", "clouds.yaml"},
		"a misplaced secret": {"clouds:\n  lab:\n    auth: hush\n", "", "is not a clouds.yaml"},
		"an open quote":      {strings.Replace(one, `hush"`, "hush", 1), "", "clouds.yaml"},
		"a secret with a *":  {strings.Replace(one, `"hush"`, "*hush", 1), "", "clouds.yaml"},
	} {
		cloud, err := Read("clouds.yaml", []byte(c.file), c.cloud)
		if got := fmt.Sprint(cloud, err); !strings.Contains(got, c.want) || strings.Contains(fmt.Sprint(err), "hush") {
			t.Errorf("%s: got %s, want %s and no secret in an error", name, got, c.want)
		}
	}
}
