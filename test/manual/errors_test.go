package manual

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

const meaningsFile = "test/manual/testdata/errors.txt"

const errorsIntroduction = `An error has a ` + "`code` for programs, a `message` with the cause, `data` with details, and usually the\nnext `action`" + `.
The status applies when a request is refused. If a task fails later, the error is in its failed step.
Codes that come from Photon keep Photon's spelling. See also [Troubleshooting](../operate/troubleshooting.md).

`

var codePattern = regexp.MustCompile(`(?m)^\s*(?:const )?Code\w+ +Code = "(\w+)"`)

// errorCodes returns the codes that package model declares, in alphabetical order.
func errorCodes(t *testing.T) (codes []string) {
	t.Helper()
	for _, file := range files(t) {
		if path.Dir(file) == "internal/model" && path.Ext(file) == ".go" {
			for _, m := range codePattern.FindAllStringSubmatch(read(t, file), -1) {
				codes = append(codes, m[1])
			}
		}
	}
	slices.Sort(codes)
	return codes
}

func TestErrorsReference(t *testing.T) {
	meanings := map[string]string{}
	for line := range strings.Lines(read(t, meaningsFile)) {
		if code, meaning, _ := strings.Cut(line, " "); code != "#" {
			meanings[code] = strings.TrimSpace(meaning)
		}
	}
	body := errorsIntroduction + Header("code", "status", "meaning")
	for _, code := range errorCodes(t) {
		meaning := meanings[code]
		delete(meanings, code)
		if strings.HasSuffix(code, "NotFound") {
			meaning = cmp.Or(meaning, "The object does not exist, or you may not see it.")
		}
		if meaning == "" {
			t.Errorf("%s has no line for the code %s", meaningsFile, code)
		}
		body += Row("`"+code+"`", strconv.Itoa(model.Code(code).Status()), meaning)
	}
	for code := range maps.Keys(meanings) {
		t.Errorf("%s explains the code %s, which package model does not have", meaningsFile, code)
	}
	CheckReference(t, "errors", "Error codes", body)
}
