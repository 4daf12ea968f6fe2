package api

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"reflect"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/api/compat"
	"github.com/pleiad/pleiad/internal/model"
)

// server is the state of the handler. It does not change after New.
type server struct {
	Config
	log     *slog.Logger
	mux     *http.ServeMux
	photon  *http.ServeMux // Photon's endpoints, which take precedence over routes
	huma    huma.API
	metrics *metrics
	objects objects
	routes  []route
	limits  *limits
	// planning has an element for each plan that is being made.
	planning chan struct{}
	// locators has the nouns by kind.
	locators map[string]locator
}

// New returns the handler for all of the server's routes.
func New(cfg Config) http.Handler { return newServer(cfg).handler() }

// NewHTTPServer returns a server for the handler that New returns. Callers pass the
// listener to Serve or ServeTLS. tlsConfig must verify client certificates, if a client
// sends one, with the CA of the nodes.
func NewHTTPServer(handler http.Handler, tlsConfig *tls.Config, logger *slog.Logger) *http.Server {
	return &http.Server{
		Handler:   handler,
		TLSConfig: tlsConfig,
		// Each route sets a deadline for its body, since an upload can take hours.
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       2 * time.Minute,
		MaxHeaderBytes:    64 << 10,
		ErrorLog:          slog.NewLogLogger(logger.Handler(), slog.LevelDebug),
		// Every node keeps a connection, and dates and request ids would fill its table.
		HTTP2: &http.HTTP2Config{MaxEncoderHeaderTableSize: 256},
	}
}

func newServer(cfg Config) *server {
	s := newNounServer(cfg)
	s.planning = make(chan struct{}, maxPlans)
	systemRoutes(s)
	setupRoutes(s)
	authRoutes(s)
	sessionRoutes(s)
	kubeconfigRoutes(s)
	accessFileRoutes(s)
	dockerCredentialRoute(s)
	insightRoutes(s)
	fileRoutes(s)
	previewRoute(s)
	eventRoutes(s)
	consoleRoutes(s)
	nodeLogRoute(s)
	nodeShellRoute(s)
	workloadRoutes(s)
	supportBundleRoute(s)
	caRoutes(s)
	backupRoutes(s)
	agentRoutes(s)
	volumeRoutes(s)
	peerRoutes(s)
	documentRoutes(s)
	return s
}

// newNounServer returns a server with only the routes that a rehearsal needs.
func newNounServer(cfg Config) *server {
	if cfg.HeartbeatInterval == 0 {
		cfg.HeartbeatInterval = 10 * time.Second
	}
	if cfg.Life == nil {
		cfg.Life = context.Background()
	}
	if cfg.Links == nil {
		cfg.Links = new(sync.WaitGroup)
	}
	if cfg.Metrics == nil {
		cfg.Metrics = prometheus.NewRegistry()
	}
	s := &server{Config: cfg, log: cfg.Logger, mux: http.NewServeMux(), limits: newLimits(), locators: map[string]locator{}}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	s.metrics = newMetrics(cfg.Metrics)
	s.objects = objects{cfg.Store, cfg.Overrides, cfg.Observer, cfg.Webhooks, cfg.Images, cfg.Deleted}
	s.huma = huma.NewAPI(s.humaConfig(), adapter{s})
	for _, n := range nouns {
		s.locators[n.noun.describe().kind] = n.noun
	}
	for _, n := range nouns {
		n.routes(s)
	}
	bucketRoutes(s)
	s.photon = compat.New(http.HandlerFunc(s.serve), s.decline)
	return s
}

// errStopping is the cause of a context that was cancelled because the server stops.
var errStopping = errors.New("the server is stopping")

// untilStopping returns a context that is also cancelled when the server stops. Callers
// must call release.
func (s *server) untilStopping(ctx context.Context) (_ context.Context, release func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(s.Life, func() { cancel(errStopping) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

func (s *server) humaConfig() huma.Config {
	config := huma.DefaultConfig("Pleiad", s.Info.BaseVersion)
	config.Info.Description = "Self-service clusters on bare hypervisor hosts. " +
		"The API extends the v1.1 API of Photon Controller, and uses its fields, states and error codes."
	// Disable huma's unguarded document routes (see documentRoutes) and its schema links, which
	// would add a field to every object.
	config.OpenAPIPath, config.DocsPath, config.SchemasPath, config.CreateHooks = "", "", "", nil
	config.Formats = map[string]huma.Format{"application/json": {Marshal: marshal, Unmarshal: unmarshal}}
	config.Components.Schemas.RegisterTypeAlias(reflect.TypeFor[httpError](), reflect.TypeFor[model.Error]())
	config.Components.SecuritySchemes = map[string]*huma.SecurityScheme{
		securityScheme: {Type: "http", Scheme: "bearer"},
	}
	return config
}

// documentRoutes serve the OpenAPI document, which is generated on the first request.
func documentRoutes(s *server) {
	document := s.huma.OpenAPI()
	s.handle("GET /v1/openapi.json", route{}, serveDocument("application/openapi+json",
		func() ([]byte, error) { return json.MarshalIndent(document, "", "  ") }))
	s.handle("GET /v1/openapi.yaml", route{}, serveDocument("application/openapi+yaml", document.YAML))
}

func serveDocument(contentType string, encode func() ([]byte, error)) http.HandlerFunc {
	content := sync.OnceValue(func() []byte {
		out, err := encode()
		if err != nil {
			panic(fmt.Errorf("api: cannot encode the OpenAPI document: %w", err)) // a bug, not a bad request
		}
		return out
	})
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", contentType)
		_, _ = w.Write(content())
	}
}
