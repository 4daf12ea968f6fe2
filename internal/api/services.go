package api

import (
	"github.com/pleiad/pleiad/internal/control"
	controlvms "github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
)

// nouns lists everything the API serves. See docs/develop/adding-a-noun.md.
var nouns = []entry{
	{tenants, tenantRoutes},
	{resourceTickets, resourceTicketRoutes},
	{projects, projectRoutes},
	{flavors, flavorRoutes},
	{images, imageRoutes},
	{zones, zoneRoutes},
	{warmPools, warmPoolRoutes},
	{hosts, hostRoutes},
	{machines, machineRoutes},
	{datastores, datastoreRoutes},
	{orphans, orphanRoutes},
	{deleted, deletedRoutes},
	{portGroups, portGroupRoutes},
	{subnets, subnetRoutes},
	{deployments, deploymentRoutes},
	{clusters, clusterRoutes},
	{vms, vmRoutes},
	{disks, diskRoutes},
	{clusterBackups, clusterBackupRoutes},
	{dataBackups, dataBackupRoutes},
	{webhooks, webhookRoutes},
	{tasks, taskRoutes},
	{replicas, replicaRoutes},
	{users, userRoutes},
	{serviceAccounts, serviceAccountRoutes},
	{tokens, tokenRoutes},
	{auditEntries, auditRoutes},
}

// Services carry out what users ask for. Their methods return the task that records the
// operation. An error that users can act on is a *model.Error. The API validates the shape
// of each spec; the service validates its meaning.
type Services struct {
	Tenants         Tenants
	ResourceTickets ResourceTickets
	Projects        Projects
	Roles           Roles
	Flavors         Flavors
	Images          Images
	Zones           Zones
	Pools           Pools
	WarmPools       WarmPools
	Hosts           Hosts
	Trials          Trials
	Machines        Machines
	Orphans         Orphans
	Deleted         Deleted
	Subnets         Subnets
	Deployments     Deployments
	AddOns          AddOns
	Clusters        Clusters
	ClusterActions  ClusterActions
	ClusterImports  ClusterImports
	ClusterLogins   ClusterLogins
	ClusterNodes    ClusterNodes
	NodeAccess      NodeAccess
	Workloads       Workloads
	Calls           Calls
	Upgrades        Upgrades
	Firewalls       Firewalls
	ClusterKeys     ClusterKeys
	SBOMs           SBOMs
	VMs             VMs
	Disks           Disks
	ClusterBackups  ClusterBackups
	RestoreTests    RestoreTests
	DataBackups     DataBackups
	DataRestores    DataRestores
	Repositories    Repositories
	ChangeLogs      ChangeLogs
	Buckets         Buckets
	Webhooks        Webhooks
	Volumes         Volumes
	AddOnTokens     AddOnTokens
	Tasks           Tasks
	Previews        Previews
	History         History
	Usage           Usage
	Consoles        Consoles
	Watcher         Watcher
	Browsers        Browsers
	Accounts        Accounts
	ProviderChecks  ProviderChecks
	Monitoring      Monitoring
	Authority       Authority
	SetupLinks      SetupLinks
	Prerequisites   Prerequisites
	ClusterTypes    ClusterTypes
	Files           Files
	Rehearsals      Rehearsals
	Protection      Protection
	ProjectRules    ProjectRules
	Metering        Metering
	// Losses is optional. Without it, no route is held to its declaration.
	Losses Losses
	// Photon is optional. Without it, no request for a cluster defines a subnet.
	Photon Photon
	// Observer is needed only for the check of a cluster. Without it, conditions are shown as they are stored.
	Observer Observer
	// Causes is optional. Without it, only the log has the causes of internal errors.
	Causes Causes
}

// ServicesOf returns the services of a controller.
func ServicesOf(c *control.Controller) Services {
	return Services{
		Tenants:         c.Tenancy,
		ResourceTickets: c.Tenancy,
		Projects:        c.Tenancy,
		Roles:           c.Tenancy,
		Flavors:         c.Tenancy,
		Images:          c.Images,
		Zones:           c.Hosts,
		Pools:           c.Pools,
		WarmPools:       c.WarmPools,
		Hosts:           c.Hosts,
		Trials:          c.Trials,
		Machines:        c.Machines,
		Orphans:         c.Orphans,
		Deleted:         c.Deleted,
		Subnets:         c.Subnets,
		Deployments:     c.Deployment,
		AddOns:          c.AddOns,
		Clusters:        c.Clusters,
		ClusterActions:  c.Actions,
		ClusterImports:  c.Imports,
		ClusterLogins:   c.Logins,
		ClusterNodes:    c.Servicing,
		NodeAccess:      c.NodeAccess,
		Workloads:       c.Workloads,
		Calls:           c.Calls,
		Upgrades:        c.Upgrades,
		Firewalls:       c.Firewalls,
		ClusterKeys:     c.Rotations,
		SBOMs:           c.Images,
		VMs:             c.VMs,
		Disks:           c.Disks,
		ClusterBackups:  c.Backups,
		RestoreTests:    c.RestoreTests,
		DataBackups:     c.DataBackups,
		DataRestores:    c.DataRestores,
		Repositories:    c.Repositories,
		ChangeLogs:      c.ChangeLogs,
		Buckets:         c.Buckets,
		Webhooks:        c.Webhooks,
		Volumes:         c.Volumes,
		AddOnTokens:     c.Clusters,
		Tasks:           c,
		Previews:        c.Clusters,
		History:         c.History,
		Usage:           c.Usage,
		Consoles:        controlvms.Consoles{Store: c.VMs.Store, Sessions: c.Sessions},
		Watcher:         c.Changes,
		Browsers:        accounts.Browsers{Auth: c.Accounts.Auth},
		Accounts:        c.Accounts,
		ProviderChecks:  accounts.ProviderChecks{Auth: c.Accounts.Auth},
		Monitoring:      c.Monitoring,
		Authority:       c.Authority,
		SetupLinks:      c.Accounts,
		Prerequisites:   c.Clusters.Types(),
		ClusterTypes:    c.Clusters.Types(),
		Files:           c.Sets,
		Rehearsals:      c,
		Protection:      c.Protection,
		ProjectRules:    c.ProjectRules,
		Metering:        c.Metering,
		Losses:          c.Losses,
		Photon:          c.Photon,
		Observer:        c.Observer,
		Causes:          c.Causes,
	}
}
