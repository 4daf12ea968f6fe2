package csi

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/base/retry/failover"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// requestTimeout is longer than a server waits for an operation.
	requestTimeout = 90 * time.Second
	maxAnswer      = 32 << 20
)

// client calls Pleiad's servers. It reads its files for every call, because kubelet replaces them
// when servers come and go, and when the CA is rotated.
type client struct {
	dir   string
	order failover.Order[string]
}

func (c *client) list(ctx context.Context) (all []model.Volume, err error) {
	err = c.call(ctx, http.MethodGet, "", nil, &all)
	return all, err
}

func (c *client) create(ctx context.Context, s model.VolumeCreateSpec) (v model.Volume, err error) {
	err = c.call(ctx, http.MethodPost, "", s, &v)
	return v, err
}

func (c *client) change(ctx context.Context, id, verb string, body any) (v model.Volume, err error) {
	err = c.call(ctx, http.MethodPost, "/"+url.PathEscape(id)+"/"+verb, body, &v)
	return v, err
}

func (c *client) delete(ctx context.Context, id string) error {
	return ignoreNotFound(c.call(ctx, http.MethodDelete, "/"+url.PathEscape(id), nil, &struct{}{}))
}

func ignoreNotFound(err error) error {
	if status.Code(err) == codes.NotFound {
		return nil
	}
	return err
}

// call tries each server until one can answer. Its error is a gRPC status.
func (c *client) call(ctx context.Context, method, path string, in, out any) error {
	a, err := readAccess(c.dir)
	if err != nil {
		return status.Errorf(codes.Unavailable, "cannot read the credentials for Pleiad: %v", err)
	}
	var refused error
	err = c.order.Try(ctx, a.urls, func(base string) (failover.Outcome, error) {
		err := a.sendPaced(ctx, method, base+model.VolumesPath+path, in, out)
		if refusal, ok := errors.AsType[*model.Error](err); ok && refusal.Code != model.CodeStoreUnavailable {
			refused = status.Error(codeOf(refusal.Code), refusal.Error())
		} else if err != nil {
			return failover.Failed, err
		}
		return failover.Answered, nil
	})
	if err != nil {
		return status.Errorf(codes.Unavailable, "no server of Pleiad answers: %v", err)
	}
	return refused
}

// codeOf translates Pleiad's codes. Kubernetes forgets a volume after most errors, so those that
// leave the outcome open become Aborted or Unavailable.
func codeOf(code model.Code) codes.Code {
	switch code {
	case model.CodeDiskNotFound, model.CodeVMNotFound:
		return codes.NotFound
	case model.CodeInvalidEntity, model.CodeFlavorNotFound:
		return codes.InvalidArgument
	case model.CodeStateError, model.CodeInvalidOperation, model.CodeUnsupported, model.CodeUnfulfillableDisks:
		return codes.FailedPrecondition
	case model.CodeQuotaError, model.CodeInsufficientCapacity, model.CodeNotEnoughDatastore, model.CodeNoSuchResource, model.CodeUnfulfillableAffinities:
		return codes.ResourceExhausted
	case model.CodeConcurrentTask, model.CodeNameTaken:
		return codes.Aborted
	case model.CodeHypervisorError:
		return codes.Internal
	}
	return codes.Unavailable
}

// access is what the add-on's Secret contains.
type access struct {
	token string
	urls  []string
	roots *x509.CertPool
}

func readAccess(dir string) (access, error) {
	token, err1 := os.ReadFile(filepath.Join(dir, "token"))
	urls, err2 := os.ReadFile(filepath.Join(dir, "urls"))
	ca, err3 := os.ReadFile(filepath.Join(dir, "ca.crt"))
	a := access{token: string(token), urls: strings.Fields(string(urls)), roots: x509.NewCertPool()}
	a.roots.AppendCertsFromPEM(ca)
	return a, errors.Join(err1, err2, err3)
}

// sendPaced waits out the server's rate limit, which many claims at once can reach.
func (a access) sendPaced(ctx context.Context, method, address string, in, out any) error {
	for {
		err := a.send(ctx, method, address, in, out)
		if !errors.Is(err, model.ErrorOf(model.CodeTooManyRequests)) {
			return err
		}
		if !retry.Pause(ctx, time.Second) {
			return err
		}
	}
}

// send uses no proxy and follows no redirect, because the token is only for Pleiad.
func (a access) send(ctx context.Context, method, address string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var body bytes.Buffer
	if in != nil {
		if err := json.NewEncoder(&body).Encode(in); err != nil {
			return err
		}
	}
	req, err := http.NewRequestWithContext(ctx, method, address, &body)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+a.token)
	req.Header.Set("Content-Type", "application/json")
	transport := failover.Transport(&tls.Config{RootCAs: a.roots, MinVersion: tls.VersionTLS13})
	transport.DisableKeepAlives = true
	res, err := transport.RoundTrip(req)
	if err != nil {
		return fmt.Errorf("%s: %w", req.Host, err)
	}
	defer res.Body.Close()
	answer := json.NewDecoder(io.LimitReader(res.Body, maxAnswer))
	if res.StatusCode == http.StatusOK {
		return answer.Decode(out)
	}
	var refusal model.Error
	if answer.Decode(&refusal) != nil || refusal.Code == "" {
		return fmt.Errorf("%s answered %s", req.Host, res.Status)
	}
	return &refusal
}
