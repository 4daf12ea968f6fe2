package api

import (
	"context"
	"io"
	"net/http"

	"github.com/pleiad/pleiad/internal/node/wire"
)

// PathReplicaChanges is the path, without the id, where other replicas download a change log.
const PathReplicaChanges = "/replica/v1/changes/"

// ChangeLogs is the service that keeps the changes between the backups of clusters. Only nodes and replicas use it.
type ChangeLogs interface {
	PutChanges(ctx context.Context, nodeID, name string, size int64, r io.Reader) error
	FindChanges(ctx context.Context, nodeID, name string) error
	MarkChanges(ctx context.Context, nodeID string, mark wire.Mark) error
	CloseChanges(ctx context.Context, nodeID string, lost wire.Mark) error
	GetChanges(ctx context.Context, nodeID, name string, w io.Writer) error
	EndOfChanges(nodeID string) (wire.Mark, error)
	ExportChanges(ctx context.Context, id, name string, w io.Writer) error
}

func changeLogRoutes(s *server) {
	logs, a := s.ChangeLogs, agents{s}
	call, file := route{quiet: true}, route{quiet: true, stream: true}
	var done struct{}

	s.handle("PUT "+wire.PathChangesFile+"{id}", file, func(w http.ResponseWriter, r *http.Request) {
		a.answer(w, r, done, logs.PutChanges(r.Context(), nodeOf(r), r.PathValue("id"), r.ContentLength, newProgressBody(w, r, stallTimeout)))
	})
	s.handle("GET "+wire.PathChangesSaved+"{id}", call, func(w http.ResponseWriter, r *http.Request) {
		a.answer(w, r, done, logs.FindChanges(r.Context(), nodeOf(r), r.PathValue("id")))
	})
	post := func(path string, do func(context.Context, string, wire.Mark) error) {
		s.handle("POST "+path, route{quiet: true, maxBody: wire.MaxRequest}, func(w http.ResponseWriter, r *http.Request) {
			var mark wire.Mark
			err := decodeNode(r, &mark)
			if err == nil {
				err = do(r.Context(), nodeOf(r), mark)
			}
			a.answer(w, r, done, err)
		})
	}
	post(wire.PathChangesMark, logs.MarkChanges)
	post(wire.PathChangesClose, logs.CloseChanges)

	s.handle("GET "+wire.PathChangesMark, call, func(w http.ResponseWriter, r *http.Request) {
		mark, err := logs.EndOfChanges(nodeOf(r))
		a.answer(w, r, mark, err)
	})
	s.handle("GET "+wire.PathChangesFile+"{id}", file, func(w http.ResponseWriter, r *http.Request) {
		sendFile(s, w, r, func(name string, out io.Writer) error { return logs.GetChanges(r.Context(), nodeOf(r), name, out) })
	})
	s.handle("GET "+PathReplicaChanges+"{id}", file, func(w http.ResponseWriter, r *http.Request) {
		sendFile(s, w, r, func(id string, out io.Writer) error {
			return logs.ExportChanges(r.Context(), id, r.URL.Query().Get("name"), out)
		})
	})
}
