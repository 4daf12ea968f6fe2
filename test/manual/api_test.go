package manual

import (
	"cmp"
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const apiIntroduction = `These are the routes for users and their programs. A server has the schemas at ` + "`/v1/openapi.json`" + `.
[Using the API](../use/api.md) explains tokens, tasks and events, and [Roles](../security/roles.md) says who
has which permission. Lists contain only the objects that the caller may see, and the caller also needs a
permission on each object that a request's body names. Routes for any user show or change only
what belongs to the caller, or check a permission on the object that the request names. Photon's paths are on
[their own page](photon-compatibility.md).
`

// operation is the part of an OpenAPI operation that the reference shows.
type operation struct {
	Summary, Description string
	Tags                 []string
	Security             []any
}

var rightPattern = regexp.MustCompile(`Needs the permission "(\w+)" on the ([\w -]+)\.`)

// right returns what a caller needs. The server writes each route's rule into its description.
func (o operation) right() string {
	if m := rightPattern.FindStringSubmatch(o.Description); m != nil {
		return "`" + m[1] + "` on the " + m[2]
	}
	if len(o.Security) > 0 {
		return "any user"
	}
	return "no token"
}

func TestAPIReference(t *testing.T) {
	var document struct {
		Paths map[string]map[string]operation
	}
	if err := json.Unmarshal([]byte(read(t, "internal/api/testdata/openapi.json")), &document); err != nil {
		t.Fatal(err)
	}
	rows := map[string]string{} // by tag
	for _, path := range slices.Sorted(maps.Keys(document.Paths)) {
		for _, method := range slices.Sorted(maps.Keys(document.Paths[path])) {
			o := document.Paths[path][method]
			rows[cmp.Or(append(o.Tags, "other")...)] += Row("`"+strings.ToUpper(method)+" "+path+"`", o.Summary, o.right())
		}
	}
	body := apiIntroduction
	for _, tag := range slices.Sorted(maps.Keys(rows)) {
		heading := strings.Replace(strings.ToUpper(tag[:1])+tag[1:], "Vms", "VMs", 1)
		body += "\n## " + heading + "\n\n" + Header("route", "purpose", "needs") + rows[tag]
	}
	CheckReference(t, "api", "API routes", body)
}
