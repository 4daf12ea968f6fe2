package control

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/auth/idp"
	"github.com/pleiad/pleiad/internal/auth/passwordcheck"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/audit"
	"github.com/pleiad/pleiad/internal/control/base/changes"
	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/metering"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/usage"
	"github.com/pleiad/pleiad/internal/control/cluster/actions"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/backupfiles"
	"github.com/pleiad/pleiad/internal/control/cluster/backups"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/cluster/datarestores"
	"github.com/pleiad/pleiad/internal/control/cluster/deleted"
	"github.com/pleiad/pleiad/internal/control/cluster/endpoints"
	"github.com/pleiad/pleiad/internal/control/cluster/imports"
	"github.com/pleiad/pleiad/internal/control/cluster/logins"
	"github.com/pleiad/pleiad/internal/control/cluster/losses"
	"github.com/pleiad/pleiad/internal/control/cluster/monitoring"
	"github.com/pleiad/pleiad/internal/control/cluster/mounts"
	"github.com/pleiad/pleiad/internal/control/cluster/nodeaccess"
	"github.com/pleiad/pleiad/internal/control/cluster/observer"
	"github.com/pleiad/pleiad/internal/control/cluster/photon"
	"github.com/pleiad/pleiad/internal/control/cluster/pools"
	"github.com/pleiad/pleiad/internal/control/cluster/projectrules"
	"github.com/pleiad/pleiad/internal/control/cluster/restoretests"
	"github.com/pleiad/pleiad/internal/control/cluster/rotations"
	"github.com/pleiad/pleiad/internal/control/cluster/servicing"
	"github.com/pleiad/pleiad/internal/control/cluster/solo"
	"github.com/pleiad/pleiad/internal/control/cluster/trials"
	"github.com/pleiad/pleiad/internal/control/cluster/updates"
	"github.com/pleiad/pleiad/internal/control/cluster/upgrades"
	"github.com/pleiad/pleiad/internal/control/cluster/volumes"
	"github.com/pleiad/pleiad/internal/control/cluster/warm"
	"github.com/pleiad/pleiad/internal/control/cluster/webhooks"
	"github.com/pleiad/pleiad/internal/control/cluster/workloads"
	"github.com/pleiad/pleiad/internal/control/files/drift"
	"github.com/pleiad/pleiad/internal/control/files/sets"
	"github.com/pleiad/pleiad/internal/control/infra/authority"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/control/infra/calls"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/firewalls"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/images"
	"github.com/pleiad/pleiad/internal/control/infra/machines"
	"github.com/pleiad/pleiad/internal/control/infra/moves"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/orphans"
	"github.com/pleiad/pleiad/internal/control/infra/protection"
	"github.com/pleiad/pleiad/internal/control/infra/repositories"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
	"github.com/pleiad/pleiad/internal/store/imagefile"
)

// Config holds the dependencies and settings of a Controller.
type Config struct {
	Store      *store.Store
	Kinds      kind.Registry
	Connectors hypervisor.Connectors
	Images     *imagefile.Store
	Identity   *Identity
	// Library loads the kinds that images carry. Without one, such images are refused.
	Library kind.Library
	// SoloRoles describe the nodes that belong to no cluster.
	SoloRoles []kind.SoloRole
	// NodeEndpoints are the URLs at which nodes reach this server.
	NodeEndpoints []string
	// StoreEndpoints are the URLs of an external etcd, which webhooks must not reach.
	StoreEndpoints []string
	// Replica identifies this process among those that share the store, and survives restarts.
	// ReplicaName and Version are only displayed.
	Replica, ReplicaName, Version string
	// MachineIDs identify this machine. No replica places tenants' containers on a host that has one of them.
	MachineIDs []string
	// Peers downloads files from other replicas; nil if there are none.
	Peers  Peers
	Logger *slog.Logger
	// Clock returns the current time; nil means time.Now.
	Clock func() time.Time
	// CertificateValidity is the lifetime of the certificates of clusters, which are renewed
	// after two thirds of it; 0 means pki.LeafValidity.
	CertificateValidity time.Duration
	// Workers is how many objects of each noun are reconciled at once; 0 means 32.
	Workers int
	// BackupDir is the directory for the backups of clusters, and ChangesDir that for their change logs.
	BackupDir, ChangesDir string
	// ImportsDir is the directory for the files that users upload for imports. The controller empties it.
	ImportsDir string
	// ContentsDir is the directory for data backups.
	ContentsDir string
	// Restic has the paths at which to look for that program. Without any, clusters' backups leave out their volumes.
	Restic []string
	// MachinePackages are those among the server's downloads.
	MachinePackages []machines.Package
	// CompanyCAs returns what verifies the server's certificate for people, which restic can get too. It is optional.
	CompanyCAs func() []byte
	// BackupLimit is the total size of each project's backups in bytes; 0 means backups.DefaultLimit.
	BackupLimit int64
	// Providers are the identity providers that users can log in with.
	Providers idp.Source
	// AuditRetention is how long the store keeps audit entries; 0 means audit.DefaultRetention.
	AuditRetention time.Duration
	// AuditMaxEntries is how many audit entries the store keeps; 0 means audit.DefaultMaxEntries.
	AuditMaxEntries int
	// AuditExport gets this replica's audit entries. It is optional.
	AuditExport io.Writer
	// TryPasswords makes requests sign in at the registries and proxies whose passwords they set.
	TryPasswords bool
	// DialTrial connects to the floating address of a trial node; nil means a net.Dialer.
	DialTrial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Peers downloads files from other replicas.
type Peers interface {
	images.Peers
	backupfiles.Peers
	changelogs.Peers
}

// Identity holds the keys of the installation, which all replicas share.
type Identity struct {
	// ID of the installation. Everything it creates on hosts is tagged with it.
	ID string
	// CA signs the certificates of servers and nodes until it is rotated. It remains the
	// issuer of HostCertificate.
	CA *pki.Authority
	// HostCertificate and HostKey are the client certificate for hypervisors, PEM.
	HostCertificate, HostKey []byte
	// Tokens signs and verifies the tokens of users and nodes.
	Tokens *pki.Tokens
}

// Controller has a service for each noun, and reconciles this replica's share of all of them.
type Controller struct {
	Tenancy    *tenancy.Service
	Subnets    *subnets.Service
	Hosts      *hosts.Service
	Machines   *machines.Service
	Images     *images.Service
	VMs        *vms.Service
	Disks      *disks.Service
	Volumes    *volumes.Service
	Protection *protection.Service
	Deleted    *deleted.Service
	Orphans    *orphans.Service
	Clusters   *clusters.Service
	Actions    *actions.Service
	Servicing  *servicing.Service
	NodeAccess *nodeaccess.Service
	Workloads  *workloads.Service
	Logins     *logins.Service
	Upgrades   *upgrades.Service
	Rotations  *rotations.Service
	Firewalls  *firewalls.Service
	Photon     *photon.Service
	AddOns     *addons.Service
	Monitoring *monitoring.Service
	Pools      *pools.Service
	WarmPools  *warm.Service
	Solo       *solo.Service
	Trials     *trials.Service
	Backups    *backups.Service
	ChangeLogs *changelogs.Service
	Buckets    *buckets.Service
	Webhooks   *webhooks.Service
	Deployment *deployment.Service
	Accounts   *accounts.Service
	Audit      *audit.Recorder
	Authority  *authority.Service
	Sets       *sets.Service

	RestoreTests *restoretests.Service
	Imports      *imports.Service
	ProjectRules *projectrules.Service
	DataBackups  *databackups.Service
	DataRestores *datarestores.Service
	Repositories *repositories.Service

	// Usage measures hosts only while its own Run is running.
	Usage   *usage.Meter
	History *history.Service
	// Metering has the hours for which projects have held their quota.
	Metering metering.Service
	Changes  *changes.Service
	// Observer knows how recent the conditions of clusters are.
	Observer *observer.Observer
	// Nodes serves the agents of cluster nodes.
	Nodes *nodes.Service
	// Calls connects the server to those agents.
	Calls *calls.Switchboard
	// Replicas tracks the servers that share the store, and runs the reconcilers.
	Replicas *reconcile.Runner
	// Ledger finds and reserves room on hosts.
	Ledger *ledger.Ledger
	// Sessions holds the connections to hosts.
	Sessions *hosts.Sessions
	// Losses finds out what a request destroys.
	Losses *losses.Assessor
	// Causes explains internal errors to administrators.
	Causes *tasks.Causes

	config Config
	base   tasks.Base
	mirror changelogs.Mirror
}

// New returns a Controller. It accepts operations immediately, but reconciles only while Run is
// running.
func New(cfg Config) *Controller {
	if cfg.Clock == nil {
		cfg.Clock = time.Now
	}
	if cfg.CertificateValidity == 0 {
		cfg.CertificateValidity = pki.LeafValidity
	}
	if cfg.Workers == 0 {
		cfg.Workers = 32
	}
	if cfg.DialTrial == nil {
		cfg.DialTrial = new(net.Dialer).DialContext
	}
	causes := tasks.NewCauses(cfg.Store, cfg.Clock, cfg.Logger, cfg.Identity.ID)
	base := tasks.Base{Store: cfg.Store, Clock: cfg.Clock, Log: cfg.Logger, Causes: causes}
	runner := reconcile.New(reconcile.Config{
		Store: cfg.Store, Clock: cfg.Clock, Log: cfg.Logger, Causes: causes, Endpoints: cfg.NodeEndpoints, Workers: cfg.Workers,
		Replica: cfg.Replica, ReplicaName: cfg.ReplicaName, Version: cfg.Version, MachineIDs: cfg.MachineIDs,
	})
	users := runner.UserWriter()
	ledger := ledger.New(base, cfg.Connectors)
	sessions := hosts.NewSessions(base, cfg.Connectors, cfg.Identity.HostCertificate, cfg.Identity.HostKey)
	files := images.NewFiles(base, cfg.Images, cfg.Peers, cfg.Replica, runner)
	copies := images.Copies{Store: cfg.Store}
	cas := &authority.Source{Store: cfg.Store, First: cfg.Identity.CA}
	nodes := &nodes.Service{
		Base: base, Writer: users, Trust: cas.Trust, FirstCA: cfg.Identity.CA, FirstTokens: cfg.Identity.Tokens,
		Tracker: nodes.NewTracker(base.Now()), Replicas: runner, Replica: cfg.Replica, Passwords: clusters.Passwords,
	}
	switchboard := calls.New(calls.Config{Base: base, Replica: cfg.Replica, URLs: cfg.NodeEndpoints, Shared: runner.Shared, Wake: nodes.Tracker.Notify})

	imageReconciler := &images.Reconciler{Base: base, Sessions: sessions, Connectors: cfg.Connectors, Files: files, Owner: cfg.Identity.ID}
	diskReconciler := &disks.Reconciler{Base: base, Sessions: sessions, Ledger: ledger, Owner: cfg.Identity.ID}
	vmReconciler := &vms.Reconciler{
		Base: base, Ledger: ledger, Sessions: sessions, Images: imageReconciler, Disks: diskReconciler,
		Nodes: nodes, Tracker: nodes.Tracker, Calls: switchboard, Owner: cfg.Identity.ID,
	}
	sweeper := &orphans.Sweeper{Base: base, Ledger: ledger, Sessions: sessions, VMs: vmReconciler, Disks: diskReconciler, Owner: cfg.Identity.ID}
	hostService := &hosts.Service{
		Base: base, Writer: users, Sessions: sessions, Connectors: cfg.Connectors, Images: copies, Ledger: ledger,
	}
	networks := &subnets.Networks{Base: base, Hosts: sessions, Owner: cfg.Identity.ID}
	subnetService := &subnets.Service{Base: base, Writer: users}
	mover := &moves.Reconciler{
		Base: base, Ledger: ledger, Sessions: sessions, Connectors: cfg.Connectors, VMs: vmReconciler, Disks: diskReconciler, Upgraded: cfg.Store.Upgraded,
	}
	hostReconciler := &hosts.Reconciler{
		Base: base, Sessions: sessions, Connectors: cfg.Connectors, Images: copies, Sweep: sweeper.Sweep, SyncNetworks: networks.Sync, MoveVMs: mover.Evacuate,
	}
	kinds := kind.Catalog{BuiltIn: cfg.Kinds, Library: cfg.Library}
	storage := &buckets.Registry{
		Base: base, Snapshot: cfg.Store.Snapshot, Installation: cfg.Identity.ID, Version: cfg.Version, ServerLimit: cmp.Or(cfg.BackupLimit, backups.DefaultLimit),
	}
	logs := &changelogs.Core{Base: base, Buckets: storage, Dir: blob.Dir(cfg.ChangesDir)}
	core := &clusters.Core{Base: base, Kinds: kinds, Ledger: ledger, Tracker: nodes.Tracker, VMs: vmReconciler, SoloRoles: cfg.SoloRoles}
	backupCore := &backups.Core{
		Base: base, Clusters: core, Buckets: storage, Logs: logs, Upgraded: cfg.Store.Upgraded,
		Files: backupfiles.New(storage, cfg.BackupDir, cfg.Replica, cfg.Peers, backups.KeyOf),
	}
	onNodes := &mounts.Access{Core: core, Call: switchboard.Call, URLs: cfg.NodeEndpoints, Anchors: anchorsOf(cfg, cas)}
	data := newDataParts(cfg, backupCore, vmReconciler, onNodes)
	core.Backups, imageReconciler.Types = backupCore, core.Types()
	recorder := &audit.Recorder{Base: base, Into: cfg.Store, Replica: cfg.Replica, Export: cfg.AuditExport, Replicas: runner}
	observed := observer.New(base, nodes.Tracker, cfg.Replica, runner.Alive, core.Types().Describe)
	observed.BackupLimit = backupCore.Limit
	monitor := &monitoring.Service{Base: base, Nodes: nodes, Observer: observed, Clusters: core}
	core.AddOnInputs = map[string]func(*model.Cluster) (kind.AddOnInput, error){
		"storage":              volumes.Input(nodes),
		monitoring.AgentsAddOn: monitor.AgentsInput,
		monitoring.StoreAddOn:  monitor.StoreInput,
	}

	runner.Register(hostReconciler, imageReconciler, vmReconciler, vms.Work{Reconciler: vmReconciler}, mover, diskReconciler,
		observed.Track(&clusters.Reconciler{Core: core, Sessions: sessions, CertificateValidity: cfg.CertificateValidity}))
	runner.Register(&addons.Reconciler{Base: base, Sessions: sessions}, &endpoints.Router{Base: base, Sessions: sessions, Tracker: nodes.Tracker})
	runner.Register(upgrades.Checker{Core: core}, upgrades.Follower{Core: core}, upgrades.Roller{Core: core})
	runner.Register(&pools.Autoscaler{Core: core}, &warm.Reconciler{Core: core}, rotations.Follower(core))
	runner.Register(core.Updater().SourcesFollower(), firewalls.Keeper{Base: base, Sessions: sessions})
	runner.Register(core.Updater().GrowthFollower(), updates.Grower{Updater: core.Updater()}, actions.Follower(base, core), logins.Follower(core), servicing.RestartFollower(core))
	runner.Register(&backups.Reconciler{Core: backupCore, Audit: recorder.Record}, changelogs.Reconciler{Core: logs})
	tests := restoretests.Core{Base: base, Clusters: core}
	runner.Register(restoretests.Reconciler{Core: tests}, imports.Sweeper{Store: cfg.Store})
	runner.Register(buckets.Keeper{Registry: storage, HasLogs: logs.InBucket, HasRepositories: data.Repositories.InBucket})
	runner.Register(buckets.Sweeper{Registry: storage}, trials.Reconciler{Core: core, URLs: runner.URLs, Dial: cfg.DialTrial})
	runner.Register(data.reconcilers...)
	runner.Register(&deleted.Reconciler{Base: base, Sessions: sessions, Audit: recorder.Record})
	sender := webhooks.NewSender(base, cfg.StoreEndpoints)
	runner.Register(webhooks.Announcer{Base: base, Observer: observed}, webhooks.Courier{Base: base, Sender: sender}, webhooks.Sweeper{Base: base})
	runner.Register(audit.Failures{Recorder: recorder}, drift.Reconciler{Types: core.Types()})
	runner.Register(deployment.Housekeeping(base, audit.Limits{
		Retention: cmp.Or(cfg.AuditRetention, audit.DefaultRetention), MaxEntries: cmp.Or(cfg.AuditMaxEntries, audit.DefaultMaxEntries),
	})...)
	runner.OnSession(nodes.ShareHeartbeats)
	runner.OnSession(observed.Share)
	runner.OnSession(switchboard.Share)
	runner.OnSession(func(s *reconcile.Session) func(context.Context) { return hostReconciler.WatchIsolation(s) })

	tenancy := &tenancy.Service{Base: base, Writer: users, Ledger: ledger}
	vmService := &vms.Service{Base: base, Writer: users, Ledger: ledger, Sessions: sessions}
	diskService := &disks.Service{Base: base, Writer: users, Ledger: ledger}
	auth := accounts.NewAuthenticator(base, users, cfg.Identity.Tokens, cfg.Providers)
	runner.Register(accounts.Revoker{Auth: auth})
	meter := usage.New(base, sessions)
	warmPools := &warm.Service{Core: core, Writer: users}
	clusterService := &clusters.Service{Core: core, Writer: users, Claim: warmPools.Claim}
	access := &nodeaccess.Service{Core: core, Call: switchboard.Call}
	actionService := &actions.Service{Base: base, Writer: users, Clusters: core}
	uploads := &imports.Files{Base: base, Dir: blob.Dir(cfg.ImportsDir), Limit: storage.ServerLimit}
	settings := &deployment.Service{Base: base, Writer: users}
	if cfg.TryPasswords {
		settings.Dial, core.DialFromNode = passwordcheck.Directly, access.Dial
	}
	return &Controller{
		Tenancy:   tenancy,
		Accounts:  &accounts.Service{Base: base, Writer: users, Tenancy: tenancy, Auth: auth, Audit: recorder},
		Audit:     recorder,
		Authority: &authority.Service{Base: base, Writer: users, Source: cas},
		Subnets:   subnetService,
		Hosts:     hostService,
		Machines: &machines.Service{
			Base: base, Writer: users, Connectors: cfg.Connectors, Trust: cas.Trust, URLs: runner.URLs, Upgraded: cfg.Store.Upgraded,
			CreateHost: hostService.CreateHost, Packages: cfg.MachinePackages,
		},
		Images:     &images.Service{Base: base, Writer: users, Files: files, Ledger: ledger, Types: core.Types()},
		VMs:        vmService,
		Disks:      diskService,
		Volumes:    &volumes.Service{Base: base, Disks: diskService, VMs: vmService, Tenancy: tenancy},
		Protection: &protection.Service{Base: base, Writer: users, Upgraded: cfg.Store.Upgraded},
		Deleted:    &deleted.Service{Base: base, Writer: users, Ledger: ledger, Clusters: clusterService, Backups: backupCore},
		Losses:     &losses.Assessor{Backups: backupCore},
		Orphans:    &orphans.Service{Base: base, Writer: users},
		Monitoring: monitor,
		AddOns:     &addons.Service{Base: base, Writer: users, Ledger: ledger},
		Clusters:   clusterService,
		Actions:    actionService,
		Servicing:  &servicing.Service{Core: core, Writer: users, Observer: observed},
		NodeAccess: access,
		Workloads:  &workloads.Service{Core: core, Nodes: access},
		Upgrades:   &upgrades.Service{Core: core, Writer: users},
		Firewalls:  &firewalls.Service{Base: base, Writer: users},
		Rotations:  &rotations.Service{Core: core, Writer: users},
		Logins:     &logins.Service{Core: core, Writer: users},
		Photon:     &photon.Service{Base: base, Clusters: clusterService, Subnets: subnetService},
		Pools:      &pools.Service{Store: cfg.Store, Clusters: clusterService},
		WarmPools:  warmPools,
		Solo:       &solo.Service{Core: core, Writer: users, Call: switchboard.Call, Upgraded: cfg.Store.Upgraded},
		Trials:     &trials.Service{Core: core, Writer: users, Connectors: cfg.Connectors, Upgraded: cfg.Store.Upgraded},
		Backups:    &backups.Service{Core: backupCore, Writer: users},
		ChangeLogs: &changelogs.Service{Core: logs, Writer: users},
		Buckets:    &buckets.Service{Registry: storage, Writer: users},
		Deployment: settings,
		Observer:   observed,
		Webhooks:   &webhooks.Service{Base: base, Writer: users, Sender: sender},
		Nodes:      nodes,
		Calls:      switchboard,
		Replicas:   runner,
		Ledger:     ledger,
		Usage:      meter,
		History:    &history.Service{Store: cfg.Store},
		Changes:    &changes.Service{Store: cfg.Store, InContact: runner.InContact, Measured: meter.Measured},
		Sessions:   sessions,
		Causes:     causes,
		Sets:       &sets.Service{Types: core.Types(), Writer: users, Hosts: drift.Inspector{Base: base, Sessions: sessions}},

		Metering:     metering.Service{Base: base},
		ProjectRules: &projectrules.Service{Writer: users, Types: core.Types()},
		Imports:      &imports.Service{Service: actionService, Files: uploads},
		RestoreTests: &restoretests.Service{Core: tests, Writer: users},
		DataBackups:  &databackups.Service{Core: data.Core.Core, Writer: users},
		DataRestores: &datarestores.Service{Core: data.Core, Writer: users},
		Repositories: &repositories.Service{Registry: data.Repositories, Writer: users},

		config: cfg,
		base:   base,
		mirror: changelogs.Mirror{Core: logs, Replica: cfg.Replica, Peers: cfg.Peers},
	}
}

// Run reconciles this replica's share of the work until ctx ends. It returns when everything
// that it started has stopped.
func (c *Controller) Run(ctx context.Context) error {
	if err := c.Repositories.Gateway.Clean(); err != nil {
		c.base.Log.Warn("cannot delete the temporary files of backups", "error", err)
	}

	var wg sync.WaitGroup
	for _, run := range []func(context.Context){
		c.Ledger.Run, c.Nodes.Run, c.Calls.Run, c.Images.Run, c.Backups.Run, c.mirror.Run, c.Imports.Files.Run,
		c.Accounts.Run, c.Causes.Run, c.Replicas.Run,
	} {
		wg.Go(func() { run(ctx) })
	}
	wg.Wait()
	c.Sessions.Close()
	return nil
}
