package audit

import (
	"cmp"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"time"
)

// exportTimeout limits the wait for a syslog daemon that has stopped reading.
const exportTimeout = 2 * time.Second

// Exporter returns a writer to a file, to the local syslog daemon ("syslog"), or to the one at
// a socket ("syslog:PATH"). It opens the destination for each entry, so files can be rotated
// and daemons restarted.
func Exporter(destination string) (io.Writer, error) {
	e := exporter{open: func() (io.WriteCloser, error) {
		return os.OpenFile(destination, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	}}
	if scheme, socket, _ := strings.Cut(destination, ":"); scheme == "syslog" {
		// Package log/syslog has no deadlines. Priority 86 is authpriv.info.
		e = exporter{prefix: "<86>pleiad-audit: ", open: func() (io.WriteCloser, error) {
			conn, err := net.DialTimeout("unixgram", cmp.Or(socket, "/dev/log"), exportTimeout)
			if err != nil {
				return nil, err
			}
			return conn, conn.SetDeadline(time.Now().Add(exportTimeout))
		}}
	}
	w, err := e.open()
	if err != nil {
		return nil, err
	}
	return e, w.Close()
}

type exporter struct {
	prefix string
	open   func() (io.WriteCloser, error)
}

func (e exporter) Write(line []byte) (int, error) {
	w, err := e.open()
	if err != nil {
		return 0, err
	}
	_, err = io.WriteString(w, e.prefix+string(line))
	return len(line), errors.Join(err, w.Close())
}
