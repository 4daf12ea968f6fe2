package mounts

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store/restic"
)

var (
	//go:embed volume.sh
	volumeScript string
	//go:embed install.sh
	installScript string
)

const (
	// programDir has restic on a node.
	programDir = "/var/lib/pleiad-restic/"
	// unreadFiles is restic's exit code for a snapshot without some files.
	unreadFiles = 3
)

// Mount is a disk that a node has.
type Mount struct {
	Job
	Node *model.VM
	at   model.AttachedDisk
}

// BackUp saves the volume. incomplete says why the snapshot misses some files, if it does.
func (m Mount) BackUp(
	ctx context.Context, s *restic.Session, block bool, l restic.Label, report *restic.Report,
) (incomplete string, _ error) {
	err := m.restic(ctx, s, "backup", block, report, l.BackupArgs())

	failure, failed := errors.AsType[*exit](err)
	switch {
	case failed && failure.code == unreadFiles && report.Snapshot != "":
		return firstUnread(failure.complaint), nil
	case failed:
		return "", s.Explain(failure.complaint)
	case err == nil && report.Snapshot == "":
		return "", model.Errorf(model.CodeBackupFailed, "node %s has reported no snapshot", m.Node.Name).WithAction("try again")
	}
	return "", err
}

// firstUnread names a file from restic's complaints, which are lines of JSON.
func firstUnread(complaint string) string {
	for line := range strings.Lines(complaint) {
		var unread struct{ Item string }
		if json.Unmarshal([]byte(line), &unread) == nil && unread.Item != "" {
			return "some files could not be read, such as " + model.Clip(model.Printable(unread.Item))
		}
	}
	return "some files could not be read"
}

// Restore fills a blank volume.
func (m Mount) Restore(ctx context.Context, s *restic.Session, part model.BackupPart) error {
	args := s.Program.RestoreArgs(part.Snapshot)
	if part.Block {
		args = []string{"dump", part.Snapshot}
	}

	err := m.restic(ctx, s, "restore", part.Block, io.Discard, args)
	if failure, failed := errors.AsType[*exit](err); failed {
		return s.Explain(failure.complaint)
	}
	return err
}

func (m Mount) restic(ctx context.Context, s *restic.Session, action string, block bool, stdout io.Writer, args []string) error {
	if block && m.at.Serial == "" {
		return model.Errorf(model.CodeUnsupported, "the volume is a raw device, and node %s is a system container", m.Node.Name).
			WithAction("choose a cluster of virtual machines")
	}

	ctx, release := s.Within(ctx)
	defer release()

	program, err := m.install(ctx, s.Program)
	if err != nil {
		return err
	}
	server, err := m.server(ctx)
	if err != nil {
		return err
	}
	anchors, err := m.Anchors()
	if err != nil {
		return err
	}

	// As a slave, the namespace lets go of the volumes that kubelet unmounts meanwhile.
	mode := map[bool]string{false: "files", true: "block"}[block]
	argv := []string{"unshare", "--mount", "--propagation=slave", "sh", "-c", volumeScript, "sh", action, mode, m.at.Path, m.at.Serial, program}
	secrets := fmt.Sprintf("%s\n%s\n%s", s.Location(server), s.Password, anchors)
	return m.run(ctx, m.Node, strings.NewReader(secrets), stdout, append(argv, args...)...)
}

// install returns the path of the server's restic on the node.
func (m Mount) install(ctx context.Context, p restic.Program) (string, error) {
	path := programDir + p.Sum
	err := m.run(ctx, m.Node, nil, io.Discard, "sh", "-c", `test -x "$0" && touch "$0"`, path)
	if _, missing := errors.AsType[*exit](err); !missing {
		return path, err
	}

	file, err := os.Open(p.Path)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()

	err = m.run(ctx, m.Node, file, io.Discard, "sh", "-c", installScript, "sh", path)
	if failure, failed := errors.AsType[*exit](err); failed {
		return "", model.Errorf(model.CodeBackupFailed, "node %s cannot install the server's restic: %s", m.Node.Name, failure).
			WithAction("check that its disk has room, and that it has the server's architecture")
	}
	return path, err
}

// server returns the first URL of this server that the node can connect to.
func (m Mount) server(ctx context.Context) (*url.URL, error) {
	for i, text := range m.URLs {
		address, err := url.Parse(text)
		if err != nil || i == len(m.URLs)-1 {
			return address, err
		}

		target := "TCP:" + net.JoinHostPort(address.Hostname(), cmp.Or(address.Port(), "443")) + ",connect-timeout=5"
		err = m.run(ctx, m.Node, nil, io.Discard, "socat", "-u", "/dev/null", target)
		if _, unreachable := errors.AsType[*exit](err); !unreachable {
			return address, err
		}
	}
	return nil, errors.New("the server has no address for nodes")
}
