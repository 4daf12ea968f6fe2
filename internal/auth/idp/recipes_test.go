package idp

import (
	"crypto/rand"
	"regexp"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/auth/pki"
)

func TestRecipes(t *testing.T) {
	recipes := idptest.Recipes(t, "../../../docs/operate/sign-in-recipes.md")
	for _, product := range []string{"Microsoft Entra ID", "Okta", "Keycloak", "Google", "Dex", "Active Directory", "FreeIPA"} {
		if recipes[product] == nil {
			t.Errorf("got no recipe for %s, want one", product)
		}
	}
	recipes["reference"] = idptest.Recipes(t, "../../../docs/operate/sign-in.md")["Single sign-on"]
	ca := must(pki.NewAuthority("corp", time.Hour, time.Now(), rand.Reader))(t)
	for product, blocks := range recipes {
		text := blocks[len(blocks)-1] // the others configure the product itself
		files := map[string]string{"providers.yaml": text}
		for _, named := range regexp.MustCompile(`(\w+)File: ([\w.-]+)`).FindAllStringSubmatch(text, -1) {
			if files[named[2]] = "secret\n"; named[1] == "ca" {
				files[named[2]] = string(ca.Certificate())
			}
		}
		p, err := load(t, files)
		if err != nil || len(p.List()) == 0 {
			t.Errorf("%s: got %v, want a provider", product, err)
		}
	}
}
