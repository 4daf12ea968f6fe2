package declared

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// withKeytab returns a kind whose logins get a file from a template.
func withKeytab(template string) *Kind {
	access := fmt.Sprintf("access: {loginEnvironment: true, files: {keytab: '{{if .Login.User}}%s{{end}}'}, env: {", template)
	return mustLoad(edited(small, "kind.yaml", "access: {env: {", access))
}

func TestLoginGetsAKeytab(t *testing.T) {
	const key = "1da569cfb40da195148986e12fac60a4809f72398bfcc6afce4a703ca7f0d236" // from MIT's ktutil

	k := withKeytab(`{{keytab (print .Login.User "@SHOP") .Login.Password}}`)
	login := model.IssuedLogin{ClusterLogin: model.ClusterLogin{User: "app"}, Password: "secret", CA: "the CA"}

	env, err := k.LoginEnvironment(newGrid(t, k, &model.Cluster{}).View, login)
	checkEqual(t, err, env.Files, map[string]string{"ca.pem": "the CA"})

	content, err := base64.StdEncoding.DecodeString(env.BinaryFiles["keytab"])
	if got := hex.EncodeToString(content); err != nil || !strings.HasPrefix(got, "0502") || !strings.Contains(got, key) {
		t.Errorf("got %s and %v, want a keytab with the key %s", got, err, key)
	}
}

func TestLoginFilesThatFail(t *testing.T) {
	for template, want := range map[string]string{
		`{{.Secret "admin"}}`:                    "could read the secret",
		`{{range .Logins}}{{.Password}}{{end}}`:  "could read the secret",
		`{{keytab .Login.User .Login.Password}}`: "NAME@REALM",
	} {
		k := withKeytab(template)

		_, err := k.LoginEnvironment(newGrid(t, k, &model.Cluster{}).View, model.IssuedLogin{ClusterLogin: model.ClusterLogin{User: "app"}})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want an error with %q", template, err, want)
		}
	}
}
