package ironic

import (
	"cmp"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"github.com/gophercloud/gophercloud/v2"

	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/hypervisor/driverkit"
	"github.com/pleiad/pleiad/internal/model"
)

const seeGuide = "see /manual/hosts/ironic on the server"

// faultOf returns Ironic's message in an answer, which is JSON within JSON.
func faultOf(answer gophercloud.ErrUnexpectedResponseCode) string {
	var outer struct {
		Message string `json:"error_message"`
	}
	var inner struct{ Faultstring string }
	_ = json.Unmarshal(answer.Body, &outer) // a proxy answers with HTML
	_ = json.Unmarshal([]byte(outer.Message), &inner)
	return cloudkit.Brief(cmp.Or(inner.Faultstring, fmt.Sprint(answer.Actual, " ", http.StatusText(answer.Actual))))
}

// explain turns an error of the library into one that a user can act on.
func explain(h driverkit.Host, action string, err error) error {
	answer := cloudkit.Answer(err)
	switch {
	case errors.Is(err, errNotIronic), errors.Is(err, http.ErrSchemeMismatch), errors.As(err, new(tls.RecordHeaderError)):
		return h.Errorf(model.CodeHostDriver, "does not answer like Ironic over HTTPS").WithAction("check the address and the port; " + seeGuide)
	case answer.Actual == 0:
		return h.Unreachable(action, err)
	}
	switch answer.Actual {
	case http.StatusUnauthorized:
		return h.Errorf(model.CodeHostUnauthorized, "rejected the user name or the password").
			WithAction("use an account from Ironic's http_basic_auth_user_file; Keystone is not supported")
	case http.StatusForbidden:
		return h.Errorf(model.CodeHostUnauthorized, "does not allow Pleiad to %s: %s", action, faultOf(answer)).WithAction("check Ironic's policy file")
	case http.StatusNotAcceptable:
		return h.Errorf(model.CodeUnsupported, "does not offer version %s of Ironic's API", microversion).WithAction("upgrade Ironic to 14.0 or later")
	case http.StatusBadGateway, http.StatusGatewayTimeout:
		return h.Errorf(model.CodeHostUnreachable, "did not %s: its web server cannot reach Ironic", action).WithAction("check that Ironic is running")
	}
	return h.Failed(action, errors.New(faultOf(answer)))
}
