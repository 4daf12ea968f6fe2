package openstack

import "encoding/json"

// prefix starts the names of our ports, volumes and server groups, and the tags of our images.
const prefix = "pleiad-"

// mark says whose an object is.
type mark struct {
	ID    string `json:"id"`
	Name  string `json:"name,omitempty"`
	Owner string `json:"owner"`
	// Zone tells apart the hosts that are zones of one project.
	Zone string `json:"zone,omitempty"`
	// Interface is the position of a port.
	Interface int `json:"interface,omitempty"`
}

// markKey is the key of a mark in the metadata of servers and volumes. A port has it as its description.
const markKey = "pleiad"

func (m mark) String() string {
	text, err := json.Marshal(m)
	if err != nil { // cannot happen for strings and numbers
		panic(err)
	}
	return string(text)
}

// readMark reports whether a text is the mark of an object of this host.
func (c *session) readMark(text string) (m mark, ours bool) {
	err := json.Unmarshal([]byte(text), &m)
	return m, err == nil && m.ID != "" && m.Zone == c.settings.zone
}
