package compat

import "strings"

// Row holds the parts of an endpoint that the tests check.
type Row struct {
	Method, Path string // as clients of the version send them
	Note         string
	Refusal      string
	Code         string
}

// Rows returns the endpoints of a version: 0.9.1, 1.1.1 or 1.2.1.
func Rows(name string) []Row {
	bit := map[string]version{"0.9.1": v09, "1.1.1": v11, "1.2.1": v12}[name]
	var rows []Row
	for _, e := range endpoints {
		if e.versions&bit == 0 {
			continue
		}
		r := Row{Note: e.note, Refusal: e.refusal}
		r.Method, r.Path, _ = strings.Cut(e.pattern, " ")
		if bit == v12 {
			r.Path = "/v1" + r.Path
		}
		if e.refusal != "" {
			r.Code = string(e.refuse().Code)
		}
		rows = append(rows, r)
	}
	return rows
}

// Edited returns the edited body of a request.
func Edited(body []byte) []byte {
	return edited(body, func(o object) object { withoutNulls(o); return o })
}
