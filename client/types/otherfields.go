package types

import (
	"encoding/json"
	"reflect"
	"strings"
)

// otherFields is a JSON object with the fields that a struct does not have, or "". The command line
// prints them, because scripts may read them.
type otherFields string

// unmarshal decodes data into the struct that known points to, and keeps the rest.
func (o *otherFields) unmarshal(data []byte, known any) error {
	if err := json.Unmarshal(data, known); err != nil {
		return err
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(data, &fields); err != nil {
		return err
	}
	deleteKnown(fields, reflect.TypeOf(known).Elem())
	if len(fields) == 0 {
		*o = ""
		return nil
	}
	rest, err := json.Marshal(fields)
	*o = otherFields(rest)
	return err
}

func deleteKnown(fields map[string]json.RawMessage, known reflect.Type) {
	for f := range known.Fields() {
		if f.Anonymous {
			deleteKnown(fields, f.Type)
		}
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		delete(fields, name)
	}
}

// marshal encodes a struct, which must have a field that is never omitted, and adds the other fields.
func (o otherFields) marshal(known any) ([]byte, error) {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false) // the caller's encoder decides
	if err := encoder.Encode(known); err != nil || o == "" {
		return []byte(out.String()), err
	}
	return []byte(strings.TrimSuffix(out.String(), "}\n") + "," + string(o[1:])), nil
}
