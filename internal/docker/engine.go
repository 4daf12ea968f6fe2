package docker

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moby/moby/api/types/common"

	"github.com/pleiad/pleiad/internal/control/cluster/solo"
	"github.com/pleiad/pleiad/internal/docker/spec"
	"github.com/pleiad/pleiad/internal/model"
)

// maxAnswer is the size of an Engine's JSON in bytes.
const maxAnswer = 4 << 20

// Only these headers pass between a client and an Engine.
var (
	requestHeaders = []string{"Content-Type", "Connection", "Upgrade", "X-Registry-Auth"}
	answerHeaders  = []string{"Content-Type", "X-Docker-Container-Path-Stat"}
)

// newTransport returns a transport for which a host name is the id of a machine.
func newTransport(machines *solo.Service) *http.Transport {
	return &http.Transport{
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			id, _, _ := strings.Cut(address, ":")
			return machines.Dial(ctx, id, spec.Socket)
		},
		DisableCompression: true, IdleConnTimeout: 30 * time.Second, MaxResponseHeaderBytes: 64 << 10,
	}
}

// engineError is an Engine's refusal. Users get it unchanged.
type engineError struct {
	status  int
	message string
}

func (e *engineError) Error() string { return e.message }

func isMissing(err error) bool {
	refusal, ok := errors.AsType[*engineError](err)
	return ok && refusal.status == http.StatusNotFound
}

// engine is the Docker Engine in a machine, as one request sees it.
type engine struct {
	*request
	machineID string
}

func (q *request) engineOf(machineID string) engine { return engine{q, machineID} }

// send returns the Engine's answer, unless it is a refusal. target is a path without a version, and may have a query.
func (e engine) send(ctx context.Context, method, target string, header http.Header, body io.Reader) (*http.Response, error) {
	out, err := http.NewRequestWithContext(ctx, method, "http://"+e.machineID+"/v"+apiVersion(e.minor)+target, body)
	if err != nil {
		return nil, err
	}
	maps.Copy(out.Header, header)
	if body == e.r.Body {
		out.ContentLength = e.r.ContentLength
	}
	resp, err := e.engines.RoundTrip(out)
	if err != nil {
		return nil, unreachable(err)
	}
	if resp.StatusCode < http.StatusBadRequest {
		return resp, nil
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxBody)) // the status says enough
	refusal := common.ErrorResponse{Message: strings.TrimSpace(string(text))}
	_ = json.Unmarshal(text, &refusal) // before an upgrade, the Engine answers in plain text
	return nil, &engineError{resp.StatusCode, cmp.Or(refusal.Message, http.StatusText(resp.StatusCode))}
}

// unreachable returns the error for users if the connection to an Engine has failed.
func unreachable(cause error) error {
	if _, forUsers := errors.AsType[*model.Error](cause); forUsers || errors.Is(cause, context.Canceled) {
		return cause
	}
	why := model.ClipBytes(model.Printable(cause.Error()), maxCause)
	return model.Errorf(model.CodeNodeNotReporting, "the Docker Engine in the container's machine does not answer: %s", why).
		WithAction("try again, or restart the machine with 'pleiad vm restart VM'")
}

// call sends in as JSON, and decodes the answer into out. Either may be nil.
func (e engine) call(ctx context.Context, method, target string, in, out any) error {
	var body io.Reader
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return err
		}
		body = bytes.NewReader(text)
	}
	resp, err := e.send(ctx, method, target, http.Header{"Content-Type": {"application/json"}}, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return readAnswer(resp, out)
}

func readAnswer(resp *http.Response, out any) error {
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err == nil && out != nil {
		err = json.Unmarshal(text, out)
	}
	if err != nil {
		return unreachable(err)
	}
	return nil
}

// forward sends the client's request, with another name in its path unless that is "".
func (e engine) forward(ctx context.Context, name string) (*http.Response, error) {
	target := url.URL{Path: e.path, RawQuery: e.r.URL.RawQuery}
	if name != "" {
		noun, rest, _ := strings.Cut(e.path[1:], "/")
		target.Path = "/" + noun + "/" + name + strings.TrimPrefix(rest, e.name)
	}
	header := http.Header{}
	copyHeaders(header, e.r.Header, requestHeaders)
	return e.send(ctx, e.r.Method, target.RequestURI(), header, e.r.Body)
}

func copyHeaders(to, from http.Header, names []string) {
	for _, name := range names {
		if value := from.Get(name); value != "" {
			to.Set(name, value)
		}
	}
}

// relay forwards the client's request, and passes on the answer as it arrives. It calls delivered, if
// any, when all of the answer has been sent. The client of an interactive stream may hang up much later.
func (e engine) relay(ctx context.Context, name string, delivered func()) error {
	resp, err := e.forward(ctx, name)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if delivered == nil {
		delivered = func() {}
	}
	if conn, ok := resp.Body.(halfCloser); ok && resp.StatusCode == http.StatusSwitchingProtocols {
		client, err := e.upgrade(resp)
		if err == nil {
			splice(ctx, client, conn, delivered)
		}
		return err
	}
	defer delivered()
	if err := e.begin(resp); err != nil {
		return err
	}
	_, err = io.Copy(e.request, resp.Body)
	return err
}

// begin passes on the status and the headers of an answer.
func (e engine) begin(resp *http.Response) error {
	copyHeaders(e.w.Header(), resp.Header, answerHeaders)
	if err := e.answer(resp.StatusCode, nil); err != nil {
		return err
	}
	return e.flush()
}
