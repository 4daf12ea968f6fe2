package api

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/validation"

	"github.com/pleiad/pleiad/internal/model"
)

// httpError is a model.Error that huma can send.
type httpError struct{ cause *model.Error }

func (e httpError) Error() string                { return e.cause.Error() }
func (e httpError) Unwrap() error                { return e.cause }
func (e httpError) GetStatus() int               { return e.cause.Code.Status() }
func (e httpError) MarshalJSON() ([]byte, error) { return json.Marshal(e.cause) }

// GetHeaders implements huma.HeadersError.
func (e httpError) GetHeaders() http.Header {
	h := http.Header{}
	if e.GetStatus() == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", "Bearer")
	}
	if seconds := e.cause.Data["retryAfter"]; seconds != "" {
		h.Set("Retry-After", seconds)
	}
	return h
}

// Huma configures validation and errors with package variables, so this applies to the
// whole program. Pleiad serves only one huma API.
func init() {
	huma.NewErrorWithContext = func(_ huma.Context, status int, message string, causes ...error) huma.StatusError {
		return httpError{refusal(status, message, causes)}
	}
	// Huma calls this only to document the type of errors.
	huma.NewError = func(status int, message string, causes ...error) huma.StatusError {
		return httpError{refusal(status, message, causes)}
	}
	huma.ValidateStrictCasing = true
	huma.DefaultArrayNullable = false

	// Photon formats these errors as "<path> <rule> (was <value>)". A rule that begins with
	// a dot continues the path.
	validation.MsgUnexpectedProperty = "is not a known field"
	validation.MsgExpectedRequiredProperty = ".%s must be given"
	validation.MsgExpectedBoolean = "must be true or false"
	validation.MsgExpectedNumber = "must be a number"
	validation.MsgExpectedInteger = "must be an integer"
	validation.MsgExpectedString = "must be a string"
	validation.MsgExpectedArray = "must be a list"
	validation.MsgExpectedObject = "must be an object"
	validation.MsgExpectedOneOf = "must be one of %s"
	validation.MsgExpectedMinimumNumber = "must be at least %v"
	validation.MsgExpectedMaximumNumber = "must be at most %v"
	validation.MsgExpectedMinLength = "must have at least %d characters"
	validation.MsgExpectedMaxLength = "must have at most %d characters"
	validation.MsgExpectedMinItems = "must have at least %d items"
	validation.MsgExpectedMaxItems = "must have at most %d items"
	validation.MsgExpectedMinProperties = "must have at least %d entries"
	validation.MsgExpectedMaxProperties = "must have at most %d entries"
	validation.MsgExpectedExclusiveMinimumNumber = "must be greater than %v"
	validation.MsgExpectedExclusiveMaximumNumber = "must be less than %v"
	huma.ErrorFormatter = formatRule
}

// formatRule writes numbers without an exponent, and one item in the singular.
func formatRule(format string, args ...any) string {
	for i, arg := range args {
		if n, ok := arg.(float64); ok {
			args[i] = strconv.FormatFloat(n, 'f', -1, 64)
		}
	}
	return singular.Replace(fmt.Sprintf(format, args...))
}

var singular = strings.NewReplacer(" 1 items", " 1 item", " 1 characters", " 1 character", " 1 entries", " 1 entry")

// lengthOf returns the characters of a string, or the items of a list or a map.
func lengthOf(v any) int {
	switch v := v.(type) {
	case string:
		return utf8.RuneCountInString(v)
	case []any:
		return len(v)
	case map[string]any:
		return len(v)
	}
	return 0
}

// maxViolations is the maximum number of violations that an error lists.
const maxViolations = 20

// refusal converts the violations that huma found in a request to a model.Error.
func refusal(status int, message string, causes []error) *model.Error {
	if status == http.StatusInternalServerError {
		return model.AsError(errors.Join(causes...))
	}
	var violations []string
	for i, cause := range causes {
		if i == maxViolations {
			violations = append(violations, fmt.Sprintf("and %d more", len(causes)-i))
			break
		}
		var detail huma.ErrorDetailer
		if errors.As(cause, &detail) {
			violations = append(violations, violation(detail.ErrorDetail()))
		} else {
			violations = append(violations, cause.Error())
		}
	}
	if len(violations) > 0 {
		message = strings.Join(violations, ", ")
	}
	return model.Errorf(model.CodeInvalidEntity, "%s", message)
}

// secretFields lists the fields whose values never appear in errors.
var secretFields = map[string]bool{
	"password": true, "token": true,
	"newPassword": true, "refreshToken": true, "code": true, "codeVerifier": true, "deviceCode": true,
}

// violation formats an error as "<path> <rule> (was <value>)". It omits lists and
// objects, since they can be long or contain a secret.
func violation(d *huma.ErrorDetail) string {
	path := strings.TrimPrefix(strings.TrimPrefix(d.Location, "body"), ".")
	if strings.HasPrefix(path, "passwords") {
		return "passwords " + d.Message // a name in it can have a password by mistake
	}
	text := path + " " + d.Message
	if strings.HasPrefix(d.Message, ".") {
		text = strings.TrimPrefix(path+d.Message, ".")
	} else if path == "" {
		text = "the body " + d.Message
	}
	if secretFields[path[strings.LastIndexByte(path, '.')+1:]] || slices.Contains(strings.Split(path, "."), "egress") {
		return text // a value in the wrong field of egress can be a private key or the password of a proxy
	}
	if d.Value == nil { // it was null, or above a kilobyte, which huma leaves out
		return text
	}
	if strings.HasPrefix(d.Message, "must have at most") { // the length says more, and cannot disclose a secret
		return text + " (was " + strconv.Itoa(lengthOf(d.Value)) + ")"
	}
	switch v := d.Value.(type) {
	case string:
		return text + " (was " + strconv.Quote(model.Clip(v)) + ")"
	case bool, float64:
		b, err := json.Marshal(v)
		if err != nil {
			return text
		}
		return text + " (was " + string(b) + ")"
	default:
		return text
	}
}

// writeError sends an error response. Call it only if nothing has been written yet.
func writeError(w http.ResponseWriter, err *model.Error) {
	maps.Copy(w.Header(), httpError{err}.GetHeaders())
	writeJSON(w, err.Code.Status(), err)
}

// writeJSON answers with v. It ignores errors: they mean that the client has disconnected.
func writeJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	_ = enc.Encode(v)
}
