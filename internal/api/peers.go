package api

import (
	"errors"
	"io"
	"net/http"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// PathReplicaImage is the path, without the image's id, where other replicas download the
// file of an image. Its format is that of imagefile.Store.
const PathReplicaImage = "/replica/v1/images/"

// Peers serves the other replicas of this installation.
type Peers interface {
	// ExportImage writes the file of an image. If this server does not have it, ExportImage
	// writes nothing and returns a *model.Error with CodeImageNotFound.
	ExportImage(id string, w io.Writer) error
}

// peerRoutes serve the other replicas of this installation.
func peerRoutes(s *server) {
	s.handle("GET "+PathReplicaImage+"{id}", route{stream: true, quiet: true},
		func(w http.ResponseWriter, r *http.Request) { sendFile(s, w, r, s.Peers.ExportImage) })
}

// sendFile streams the file of the object in the path. If reading fails halfway, it aborts the
// connection, so that the receiver does not keep a truncated file.
func sendFile(s *server, w http.ResponseWriter, r *http.Request, export func(id string, w io.Writer) error) {
	out := newProgressWriter(w, "application/octet-stream")
	err := export(r.PathValue("id"), out)
	var e *model.Error
	switch {
	case err == nil:
	case !out.started && errors.As(err, &e):
		s.refuse(w, r, e)
	default:
		s.log.Warn("cannot send a file", "route", r.Pattern, "id", model.Clip(r.PathValue("id")), "error", err)
		panic(http.ErrAbortHandler)
	}
}

// progressWriter writes an answer without an overall deadline. Each write has its own.
type progressWriter struct {
	w           http.ResponseWriter
	conn        *http.ResponseController
	contentType string
	started     bool // it is too late for an error answer
}

func newProgressWriter(w http.ResponseWriter, contentType string) *progressWriter {
	return &progressWriter{w: w, conn: http.NewResponseController(w), contentType: contentType}
}

func (p *progressWriter) Write(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	return p.write(b)
}

// send writes a text at once. An empty one starts the answer.
func (p *progressWriter) send(text string) error {
	if _, err := p.write([]byte(text)); err != nil {
		return err
	}
	if err := p.conn.Flush(); err != nil {
		return err
	}
	_ = p.conn.SetWriteDeadline(time.Time{}) // HTTP/2 would end an idle stream at the deadline
	return nil
}

func (p *progressWriter) write(b []byte) (int, error) {
	if !p.started {
		p.w.Header().Set("Content-Type", p.contentType)
		p.started = true
	}
	if err := p.conn.SetWriteDeadline(time.Now().Add(stallTimeout)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return 0, err
	}
	return p.w.Write(b)
}
