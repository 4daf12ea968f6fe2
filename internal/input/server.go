package input

import (
	"fmt"
	"net/url"
	"strings"
)

// ServerURL returns a server's URL, also from the address of one of its pages. The default scheme is https.
func ServerURL(text string) (string, error) {
	if text = strings.TrimSpace(text); !strings.Contains(text, "://") {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return "", err
	}
	if u.Scheme != "https" {
		return "", fmt.Errorf("the target must be an https URL, so that tokens are encrypted (was %q)", text)
	}
	if u.Hostname() == "" || u.User != nil {
		return "", fmt.Errorf("the target must have the form https://host:port (was %q)", u.Redacted())
	}
	return "https://" + u.Host, nil
}
