package declared

import (
	"fmt"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
)

// newKeytab returns a Kerberos keytab with the key that a KDC derives from a principal's first password.
func newKeytab(principal, password string) (string, error) {
	name, realm, _ := strings.Cut(principal, "@")
	if name == "" || realm == "" {
		return "", fmt.Errorf("the principal %q must have the form NAME@REALM", principal)
	}

	table := keytab.New()
	if err := table.AddEntry(name, realm, password, time.Unix(0, 0), 1, etypeID.AES256_CTS_HMAC_SHA1_96); err != nil {
		return "", err
	}

	content, err := table.Marshal()
	return string(content), err
}
