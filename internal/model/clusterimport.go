package model

import (
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

// OpUploadImport is the operation of a task that has received a file for an import. The task's id is also the file's.
const OpUploadImport = "UPLOAD_IMPORT_FILE"

// ActionImport is the name of the action that imports data. No action of a kind can have it.
const ActionImport = "data import"

// CodeNotCarriedOver warns of something in the source of an import that the cluster does not get.
const CodeNotCarriedOver Code = "NotCarriedOver"

// ClusterImportSpec asks an empty cluster to load data, from an uploaded file or from a running server.
type ClusterImportSpec struct {
	FileID   string `json:"fileId,omitempty" maxLength:"64" doc:"Id of the task that has uploaded the file."`
	URL      string `json:"url,omitempty" doc:"Server to which a node connects, without the password." example:"postgresql://shop@db.example.com/shop"`
	Password string `json:"password,omitempty" maxLength:"1024" doc:"Password for that server. No answer has it."`
	Database string `json:"database,omitempty" maxLength:"63" doc:"Database of the cluster that gets the data, if its type has several."`
	Follow   bool   `json:"follow,omitempty" doc:"Keep applying the server's changes, until the action cut-over."`
	Check    bool   `json:"check,omitempty" doc:"Only rehearse. The task's warnings list what cannot be carried over."`
}

// RunningImport is what a node needs for an import, except for the password.
type RunningImport struct {
	FileID   string       `json:"fileId,omitempty"`
	Server   ImportServer `json:"server,omitzero"`
	Database string       `json:"database,omitempty"`
	Follow   bool         `json:"follow,omitempty"`
	Check    bool         `json:"check,omitempty"`
}

// ImportServer has the parts of a URL.
type ImportServer struct {
	Scheme  string            `json:"scheme"`
	Host    string            `json:"host"`
	Port    int               `json:"port,omitempty"`
	User    string            `json:"user,omitempty"`
	Path    string            `json:"path,omitempty" doc:"Without the first slash."`
	Options map[string]string `json:"options,omitempty"`
}

// importHost matches a name or an address. It cannot be a path, an option or a list.
var importHost = regexp.MustCompile(`^[A-Za-z0-9:][A-Za-z0-9.:_-]{0,252}$`)

// Checked returns the import that a spec asks for. No error repeats the URL, which may have a password.
func (s ClusterImportSpec) Checked() (*RunningImport, error) {
	running := &RunningImport{FileID: s.FileID, Database: s.Database, Follow: s.Follow, Check: s.Check}
	switch {
	case (s.FileID == "") == (s.URL == ""):
		return nil, Errorf(CodeInvalidEntity, "an import needs either a fileId or a url")
	case s.FileID != "" && (s.Follow || s.Password != ""):
		return nil, Errorf(CodeInvalidEntity, "only a running server can be followed, or have a password").WithAction("give its URL in place of the file")
	case s.FileID != "":
		return running, nil
	}

	u, err := url.Parse(strings.TrimSpace(s.URL))
	if err != nil || u.Scheme == "" || !importHost.MatchString(u.Hostname()) {
		return nil, Errorf(CodeInvalidEntity, "url must name one server, as in postgresql://USER@HOST:5432/DATABASE")
	}
	if _, hasPassword := u.User.Password(); hasPassword || u.Query().Has("password") {
		return nil, Errorf(CodeInvalidEntity, "url must not have the password, which others could read there").
			WithAction("pass it with --password-file, or in the field password")
	}

	running.Server = ImportServer{Scheme: u.Scheme, Host: u.Hostname(), User: u.User.Username(), Path: strings.TrimPrefix(u.Path, "/")}
	running.Server.Port, _ = strconv.Atoi(u.Port()) // 0 for the default
	for name, values := range u.Query() {
		if running.Server.Options == nil {
			running.Server.Options = map[string]string{}
		}
		running.Server.Options[name] = values[0]
	}
	return running, nil
}

// ImportsFile reports whether a cluster's running action reads an uploaded file.
func (c *Cluster) ImportsFile(id string) bool {
	return c.Action != nil && c.Action.Import != nil && c.Action.Import.FileID == id
}
