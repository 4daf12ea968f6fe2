package client

import (
	"context"
	"time"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/base/retry/failover"
)

// Client is a client of one installation, with a small client for each noun.
type Client struct {
	// The nouns are in the same order as in package api.
	Tenants         Tenants
	ResourceTickets ResourceTickets
	Projects        Projects
	Flavors         Flavors
	Images          Images
	Zones           Zones
	Pools           Pools
	WarmPools       WarmPools
	Hosts           Hosts
	Datastores      Datastores
	Machines        Machines
	Orphans         Orphans
	DataBackups     DataBackups
	Deleted         Deleted
	PortGroups      PortGroups
	Subnets         Subnets
	Deployments     Deployments
	Clusters        Clusters
	Nodes           Nodes
	Backups         Backups
	VMs             VMs
	Disks           Disks
	Webhooks        Webhooks
	Tasks           Tasks
	Replicas        Replicas
	Users           Users
	ServiceAccounts ServiceAccounts
	Tokens          Tokens
	Audit           Audit

	Files  Files
	Auth   Auth
	System System

	*connection
	// preconditions are headers for each change.
	preconditions map[string]string
	// previewed is set in a client that records a change instead of sending it.
	previewed *types.ChangeRequest
}

// connection is what a Client shares with those that are derived from it.
type connection struct {
	endpoints []*endpoint
	order     failover.Order[*endpoint]
	session   session
	pins      *pins
	userAgent string
	strict    bool
	timeout   time.Duration
	patience  patience
	firstByte time.Duration // firstByteTimeout, shorter in tests
}

// newNouns sets the noun clients of c.
func (c *Client) newNouns() {
	at := func(path string) noun { return noun{c, path} }
	c.Tenants = Tenants{newObjects[types.Tenant](at("tenants")), securityGroups(at("tenants")), quotas(at("tenants")), roles(at("tenants")), c}
	c.ResourceTickets = ResourceTickets{newObjects[types.ResourceTicket](at("resource-tickets")), c}
	c.Projects = Projects{newObjects[types.Project](at("projects")), securityGroups(at("projects")), quotas(at("projects")), roles(at("projects")), c}
	c.Flavors = Flavors{newObjects[types.Flavor](at("flavors")), c}
	c.Images = Images{newObjects[types.Image](at("images")), roles(at("images")), c}
	c.Zones = Zones{newObjects[types.Zone](at("availabilityzones")), c}
	c.Pools = Pools{c}
	c.WarmPools = WarmPools{newObjects[types.WarmPool](at("warm-pools")), c}
	c.Hosts = Hosts{newObjects[types.Host](at("hosts")), c}
	c.Datastores = Datastores{reader[types.Datastore](at("datastores")), c}
	c.Machines = Machines{reader[types.Machine](at("machines")), c}
	c.DataBackups = DataBackups{reader[types.DataBackup](at("data-backups")), c}
	c.Deleted = Deleted{reader[types.Deleted](at("deleted")), c}
	c.Orphans = Orphans{reader[types.Orphan](at("orphans")), c}
	c.PortGroups = PortGroups{reader[types.PortGroup](at("portgroups")), c}
	c.Subnets = Subnets{reader[types.Subnet](at("subnets")), c}
	c.Deployments = Deployments{reader[types.Deployment](at("deployments")), securityGroups(at("deployments")), roles(at("deployments")), c}
	c.Clusters = Clusters{newObjects[types.Cluster](at("clusters")), roles(at("clusters")), c}
	c.Nodes = Nodes{c}
	c.Backups = Backups{reader[types.ClusterBackup](at("backups")), c}
	c.VMs = VMs{newObjects[types.VM](at("vms")), roles(at("vms")), c}
	c.Disks = Disks{newObjects[types.Disk](at("disks")), c}
	c.Webhooks = Webhooks{reader[types.Webhook](at("webhooks")), c}
	c.Tasks = Tasks{reader[types.Task](at("tasks")), c}
	c.Replicas = Replicas{reader[types.Replica](at("replicas")), c}
	c.Users = Users{reader[types.User](at("users")), c}
	c.ServiceAccounts = ServiceAccounts{reader[types.ServiceAccount](at("service-accounts")), c}
	c.Tokens = Tokens{c}
	c.Audit = Audit{reader[types.AuditEntry](at("audit")), c}
	c.Files = Files{c}
	c.Auth = Auth{c}
	c.System = System{c}
}

// noun is the path under which the API serves the objects of one noun. The noun clients are
// built from the types below, depending on which operations the API offers.
type noun struct {
	c    *Client
	path string
}

// reader reads single objects.
type reader[T any] noun

// Get returns the object with the given id.
func (r reader[T]) Get(ctx context.Context, id string) (*T, error) {
	return get[T](ctx, r.c, at(r.path, id))
}

// objects reads and deletes objects, and lists their tasks.
type objects[T any] struct{ reader[T] }

func newObjects[T any](n noun) objects[T] { return objects[T]{reader[T](n)} }

// Delete deletes an object that is no longer in use.
func (o objects[T]) Delete(ctx context.Context, id string) (*types.Task, error) {
	return o.c.remove(ctx, at(o.path, id))
}

// Tasks lists the tasks of an object.
func (o objects[T]) Tasks(ctx context.Context, id string, filters ...Filter) ([]types.Task, error) {
	return all[types.Task](ctx, o.c, at(o.path, id, "tasks"), filters...)
}
