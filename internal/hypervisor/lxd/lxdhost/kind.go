package lxdhost

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
)

// Kind is the program that a daemon runs.
type Kind string

// Values of Kind.
const (
	LXD   Kind = "lxd"
	Incus Kind = "incus"
)

// KindVariable is the environment variable that chooses the Kind of new daemons.
const KindVariable = "PLEIAD_DEVBOX_DAEMON"

// programs has the names and paths under which to look for each daemon.
var programs = map[Kind][]string{LXD: {"lxd"}, Incus: {"incusd", "/usr/libexec/incus/incusd"}}

// Title returns the name for messages.
func (k Kind) Title() string {
	if k == Incus {
		return "Incus"
	}
	return "LXD"
}

// program returns the path of the daemon's program.
func (k Kind) program() (string, error) {
	for _, name := range programs[k] {
		// The snap's program ignores our directory, and would use the machine's own data.
		if path, err := exec.LookPath(name); err == nil && !strings.HasPrefix(path, "/snap/") {
			return path, nil
		}
	}
	return "", fmt.Errorf("%s is missing: install Debian's package %s", k.Title(), map[Kind]string{LXD: "lxd", Incus: "incus-base"}[k])
}

// chooseKind returns the Kind that the variable names, or else the one that is installed. It
// prefers LXD.
func chooseKind() (Kind, error) {
	if k := Kind(os.Getenv(KindVariable)); k != "" {
		if programs[k] == nil {
			return "", fmt.Errorf("%s is %q: set it to %s or %s", KindVariable, k, LXD, Incus)
		}
		return k, nil
	}
	for _, k := range []Kind{LXD, Incus} {
		if _, err := k.program(); err == nil {
			return k, nil
		}
	}
	return "", errors.New("neither LXD nor Incus is installed: install Debian's package lxd or incus-base")
}
