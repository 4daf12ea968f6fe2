package kind

import "slices"

// Missing returns the requests whose secret has not been issued yet, or is a certificate
// that must be renewed. Programs that use a renewable certificate must reload it by
// themselves; others need a Lasting one.
func (v View) Missing(requests []Request) []Request {
	var out []Request
	for _, r := range requests {
		if !r.Answered(v.Secrets, v.Now) {
			out = append(out, r)
		}
	}
	return out
}

// Answered reports whether issued contains the requested secret and it is not yet due for
// renewal. now is in milliseconds since the Unix epoch.
func (r Request) Answered(issued map[string]Secret, now int64) bool {
	s, ok := issued[r.Name]
	return ok && (r.Certificate == nil || now < s.Renew)
}

// Outdated returns the sorted names of the issued secrets that are not among requests.
// requests must be complete, without duplicate names, and none may be Missing.
func (v View) Outdated(requests []Request) []string {
	if len(v.Secrets) == len(requests) {
		return nil
	}
	wanted := make(map[string]bool, len(requests))
	for _, r := range requests {
		wanted[r.Name] = true
	}
	var out []string
	for name := range v.Secrets {
		if !wanted[name] {
			out = append(out, name)
		}
	}
	slices.Sort(out)
	return out
}
