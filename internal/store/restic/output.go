package restic

import (
	"bytes"
	"encoding/json"
	"regexp"
)

// maxLine limits a line of restic's output, and maxComplaint what is kept of its standard error.
const maxLine, maxComplaint = 1 << 20, 8 << 10

var snapshotID = regexp.MustCompile(`^[0-9a-f]{8,64}$`)

// Label says in the repository what a snapshot is, for those who read it without Pleiad.
type Label struct {
	// Host is the cluster, VM or disk, and Name the part of it.
	Host, Name string
	// BackupID is the tag by which Forget finds the snapshot.
	BackupID string
	// Parent is an earlier snapshot of the same files, whose unchanged ones need not be read again.
	Parent string
}

// BackupArgs returns the arguments of a backup, without its source.
func (l Label) BackupArgs() []string {
	args := []string{"backup", "--json", "--host", l.Host, "--tag", l.BackupID, "--tag", l.Name}
	if l.Parent == "" {
		return append(args, "--force")
	}
	return append(args, "--parent", l.Parent)
}

// RestoreArgs returns the arguments of a restore, without its target.
func (p Program) RestoreArgs(snapshot string) []string {
	if p.minor < sparseMinor {
		return []string{"restore", snapshot}
	}
	return []string{"restore", snapshot, "--sparse"}
}

// Report reads the output of a backup.
type Report struct {
	// Progress gets the bytes that restic has read, and their total if that is known. It is optional.
	Progress func(done, total int64)
	// Snapshot and Size are set once the backup is complete.
	Snapshot string
	Size     int64

	line []byte
}

// Write implements io.Writer.
func (r *Report) Write(p []byte) (int, error) {
	for piece := range bytes.Lines(p) {
		if len(r.line) < maxLine {
			r.line = append(r.line, piece...)
		}
		if piece[len(piece)-1] == '\n' {
			r.read(r.line)
			r.line = r.line[:0]
		}
	}
	return len(p), nil
}

func (r *Report) read(line []byte) {
	var m struct {
		Type      string `json:"message_type"`
		Done      int64  `json:"bytes_done"`
		Total     int64  `json:"total_bytes"`
		Processed int64  `json:"total_bytes_processed"`
		Snapshot  string `json:"snapshot_id"`
	}
	if json.Unmarshal(line, &m) != nil {
		return
	}

	switch {
	case m.Type == "status" && r.Progress != nil:
		r.Progress(m.Done, m.Total)
	case m.Type == "summary" && snapshotID.MatchString(m.Snapshot):
		r.Snapshot, r.Size = m.Snapshot, max(m.Processed, 0)
	}
}

// Complaint keeps the end of a program's standard error.
type Complaint struct{ text []byte }

// Write implements io.Writer.
func (c *Complaint) Write(p []byte) (int, error) {
	c.text = append(c.text, p...)
	c.text = c.text[max(0, len(c.text)-maxComplaint):]
	return len(p), nil
}

func (c *Complaint) String() string { return string(c.text) }
