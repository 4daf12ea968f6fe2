package installer

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
)

// adaptClaim returns the content to apply for an object. A PersistentVolumeClaim that exists keeps
// its class and does not shrink, because Kubernetes would refuse both changes forever.
func (a *API) adaptClaim(ctx context.Context, o object) ([]byte, error) {
	if o.Kind != "PersistentVolumeClaim" {
		return o.content, nil
	}
	var existing, wanted map[string]any
	if err := a.get(ctx, o.ref, &existing); isNotFound(err) {
		return o.content, nil
	} else if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(o.content, &wanted); err != nil {
		return nil, err
	}
	if class := field(existing, "spec")["storageClassName"]; class != nil {
		field(wanted, "spec")["storageClassName"] = class
	}
	has, wants := field(existing, "spec", "resources", "requests"), field(wanted, "spec", "resources", "requests")
	if bytesOf(has["storage"]) > bytesOf(wants["storage"]) {
		wants["storage"] = has["storage"]
	}
	return json.Marshal(wanted)
}

// field returns a nested JSON object, or a new empty one if there is none.
func field(m map[string]any, path ...string) map[string]any {
	for _, name := range path {
		var ok bool
		if m, ok = m[name].(map[string]any); !ok {
			return map[string]any{}
		}
	}
	return m
}

var units = map[string]float64{
	"": 1, "k": 1e3, "M": 1e6, "G": 1e9, "T": 1e12, "P": 1e15, "Ki": 1 << 10, "Mi": 1 << 20, "Gi": 1 << 30, "Ti": 1 << 40, "Pi": 1 << 50,
}

// bytesOf returns the value of a quantity such as 10Gi.
func bytesOf(quantity any) float64 {
	text := fmt.Sprint(quantity)
	number := strings.TrimRight(text, "kKMGTPi")
	n, _ := strconv.ParseFloat(number, 64) // an invalid quantity counts as 0
	return n * units[text[len(number):]]
}
