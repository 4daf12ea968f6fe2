package workloads

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/pleiad/pleiad/internal/base/mask"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	maxAnswer      = 4 << 20 // bytes
	maxMessage     = 1 << 10 // bytes
	requestTimeout = 20 * time.Second
)

// server is an HTTPS server that a cluster's nodes can reach.
type server struct {
	title      string
	cluster    string
	credential model.ClusterCredential
	transport  *http.Transport
	masker     mask.Masker
}

func (s *Service) connect(cl *model.Cluster, title string, as model.ClusterCredential) (*server, error) {
	masker, err := s.Nodes.Masker(cl.ID)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	config.RootCAs.AppendCertsFromPEM([]byte(as.CA))
	if as.Certificate != "" {
		pair, err := tls.X509KeyPair([]byte(as.Certificate), []byte(as.Key))
		if err != nil {
			return nil, fmt.Errorf("the credential for %s: %w", title, err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return &server{title: title, cluster: cl.Name, credential: as, masker: masker, transport: &http.Transport{
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return s.Nodes.Dial(ctx, cl.ID, address)
		},
		TLSClientConfig: config, TLSHandshakeTimeout: requestTimeout, MaxResponseHeaderBytes: 64 << 10,
	}}, nil
}

func (s *server) close() { s.transport.CloseIdleConnections() }

// get returns the start of a successful answer. It follows no redirect.
func (s *server) get(ctx context.Context, path string, query url.Values) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.credential.Endpoint+path+"?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("User-Agent", "pleiad")
	if s.credential.Token != "" {
		request.Header.Set("Authorization", "Bearer "+s.credential.Token)
	}
	answer, err := s.transport.RoundTrip(request)
	if err != nil {
		return nil, s.unreachable(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, maxAnswer))
	switch {
	case err != nil:
		return nil, s.unreachable(err)
	case answer.StatusCode != http.StatusOK:
		return nil, s.refusal(answer.StatusCode, body)
	}
	return body, nil
}

var errTooLarge = fmt.Errorf("it is larger than %d MiB", maxAnswer>>20)

func (s *server) decode(ctx context.Context, path string, query url.Values, into any) error {
	body, err := s.get(ctx, path, query)
	if err != nil {
		return err
	}
	if err = errTooLarge; len(body) < maxAnswer {
		err = json.Unmarshal(body, into)
	}
	if err != nil {
		return model.Errorf(model.CodeStateError, "cannot read the answer of %s to %s: %s", s.title, path, s.message(err.Error())).
			WithAction("ask it with its own client")
	}
	return nil
}

func (s *server) unreachable(err error) error {
	if cause, ok := errors.AsType[*model.Error](err); ok {
		return cause
	}
	return model.Errorf(model.CodeStateError, "%s does not answer: %s", s.title, s.message(err.Error())).WithAction("see 'pleiad cluster check %s'", s.cluster)
}

// refusal never has the status 401, which would end the user's session with Pleiad.
func (s *server) refusal(status int, body []byte) error {
	var answer struct{ Message string }
	if json.Unmarshal(body, &answer) != nil || answer.Message == "" {
		answer.Message = http.StatusText(status)
	}
	code, next := model.CodeStateError, "see 'pleiad cluster check "+s.cluster+"'"
	switch status {
	case http.StatusForbidden:
		code, next = model.CodeAccessForbidden, "ask an owner of the cluster for that right"
	case http.StatusNotFound:
		code, next = model.CodeNotFound, "list the workloads again"
	case http.StatusBadRequest:
		code, next = model.CodeInvalidEntity, "choose another container or run, or wait until it has started"
	}
	return model.Errorf(code, "%s answers: %s", s.title, s.message(answer.Message)).WithAction("%s", next)
}

// message prepares a text from the server for users.
func (s *server) message(text string) string {
	return model.ClipBytes(s.masker.Text(model.Printable(text)), maxMessage)
}
