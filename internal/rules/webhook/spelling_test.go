package webhook

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestURLAsPeoplePasteIt(t *testing.T) {
	u, err := CheckSpec(model.WebhookCreateSpec{Name: "a", URL: "https://a.example/?to=grün 1&k=a%2B", Secret: strings.Repeat("密", 100)})
	if want := "https://a.example/?to=gr%C3%BCn%201&k=a%2B"; err != nil || u.String() != want {
		t.Errorf("got %v and %v, want %s", u, err, want)
	}
	if _, err := CheckSpec(model.WebhookCreateSpec{Name: "a", URL: "https://ada:50%off@a.example/"}); !strings.Contains(fmt.Sprint(err), "must be escaped") {
		t.Errorf("got %v, want advice to escape the password", err)
	}
}
