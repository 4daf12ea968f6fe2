package api

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/model"
)

// Authority is the service that manages the installation's CA.
type Authority interface {
	Trust() (pki.Trust, error)
	Status(ctx context.Context) (model.CAStatus, error)
	StartRotation(ctx context.Context) (*model.Task, error)
	FinishRotation(ctx context.Context, op model.CAFinishOperation) (*model.Task, error)
	// Awaits reports whether a rotation waits for a node's confirmation.
	Awaits(nodeID string) bool
	// Confirm notes the fingerprints of the CAs that a node has saved.
	Confirm(ctx context.Context, nodeID string, saved []string) error
}

func caRoutes(s *server) {
	read(s, operation("getCA", "GET /v1/system/ca", systemTag, "Show the CA and the progress of its rotation"), s.Authority.Status)
	trigger(s, whilePaused(operation("startCARotation", "POST /v1/system/ca/start_rotation", systemTag, "Create the next CA and announce it")), s.Authority.StartRotation)
	create(s, whilePaused(operation("finishCARotation", "POST /v1/system/ca/finish_rotation", systemTag, "Switch to the next CA")), s.Authority.FinishRotation)

	// Photon's clients get the CAs from this endpoint of Lightwave.
	s.handle("GET /afd/vecs/ssl", route{}, func(w http.ResponseWriter, r *http.Request) {
		trust, err := s.Authority.Trust()
		if err != nil {
			s.refuse(w, r, err)
			return
		}
		var all []map[string]string
		for _, ca := range trust {
			all = append(all, map[string]string{"encoded": string(ca.Certificate())})
		}
		writeJSON(w, http.StatusOK, all)
	})
}
