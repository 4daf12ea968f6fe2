package compat

import (
	"net/http"

	"github.com/pleiad/pleiad/internal/model"
)

// version is a set of versions of Photon Controller's API.
type version int

const (
	v09 version = 1 << iota // 0.9.1, without a prefix
	v11                     // 1.1.1, without a prefix
	v12                     // 1.2.1, under /v1

	old = v09 | v11
	all = old | v12
)

// endpoint is an endpoint of Photon and the route that serves it.
type endpoint struct {
	versions version
	// pattern is the method and the path without the prefix /v1 of 1.2.1.
	pattern string
	// route is the path of Pleiad's route. If empty, it is the path in pattern under /v1.
	route string
	// request edits the body of a request. response edits the body of an answer, before
	// the dialect does. Both are optional.
	request  func(object)
	response func(object) object
	// check refuses a body that has something which the edit would lose. It is optional.
	check func(object) *model.Error
	// echoes are fields of the request that the answer repeats.
	echoes []string
	// advises adds the next action to the data of errors, although Pleiad has the same path.
	advises bool
	// status replaces the status 200 of the route. It is optional.
	status int
	// addsAddress adds the host and port that the client has used to the answer.
	addsAddress bool
	// refusal says why Pleiad does not support the endpoint. It is empty for endpoints that
	// work. code is the error code of the refusal, by default InvalidOperation.
	refusal string
	code    model.Code
	// note is for the documentation.
	note string
}

// Reasons for refusals.
const (
	noNSX       = "Pleiad does not manage NSX: subnets use the networks of the hosts"
	noMigration = "Pleiad needs no migration: the servers share one store. To upgrade, restart them one by one with the new version"
	noDeploy    = "the deployment is the server itself, so the API cannot create or remove it"
	noRouters   = "Pleiad has no routers: subnets use the networks of the hosts and their routing"
	noFloating  = "Pleiad has no floating IPs for VMs: use the addresses that a VM has in its subnets"
	noProjectOf = "only operators upload images, to /images: a project's own images are made from its VMs"

	containers = "Fails with Unsupported for system containers (LXD), which have neither a drive nor a console."

	deployment = "/v1/deployments/" + Deployment
)

var endpoints = []endpoint{
	{versions: old, pattern: "GET /auth", addsAddress: true, note: lightwave},
	{versions: v12, pattern: "GET /system/auth", route: "/v1/auth", addsAddress: true, note: lightwave},
	{versions: old, pattern: "GET /available"},
	{versions: v11 | v12, pattern: "GET /info"},
	{versions: old, pattern: "GET /status", response: asComponents, note: "The components are photon-controller and each server."},
	{versions: v12, pattern: "GET /system/status", route: "/v1/status", response: asInstances},
	{versions: v11, pattern: "GET /system/properties", route: "/v1/info", response: noProperties, note: "Always empty: the quorum of etcd is always a majority of its members."},
	{versions: v12, pattern: "GET /system/info", response: oldSystem, addsAddress: true},

	{versions: all, pattern: "GET /tenants"},
	{versions: old, pattern: "POST /tenants"},
	{versions: v12, pattern: "POST /tenants", request: withoutEmptyQuota},
	{versions: all, pattern: "GET /tenants/{id}"},
	{versions: all, pattern: "DELETE /tenants/{id}"},
	{versions: all, pattern: "GET /tenants/{id}/tasks"},
	{versions: all, pattern: "POST /tenants/{id}/set_security_groups", note: groupRoles},
	{versions: all, pattern: "GET /tenants/{id}/projects"},
	{versions: old, pattern: "POST /tenants/{id}/projects"},
	{versions: v12, pattern: "POST /tenants/{id}/projects", check: noRouterRange, request: each(without("defaultRouterPrivateIpCidr"), withoutEmptyQuota),
		note: "There are no routers, so defaultRouterPrivateIpCidr is refused unless it has the client's default. A project without a quota gets the rest of the tenant's quota, so the tenant must have one."},
	{versions: old, pattern: "GET /tenants/{id}/resource-tickets"},
	{versions: old, pattern: "POST /tenants/{id}/resource-tickets"},
	{versions: old, pattern: "GET /resource-tickets/{id}"},
	{versions: old, pattern: "GET /resource-tickets/{id}/tasks"},
	{versions: v12, pattern: "GET /tenants/{id}/quota", note: tenantQuota},
	{versions: v12, pattern: "PUT /tenants/{id}/quota", note: tenantQuota},
	{versions: v12, pattern: "PATCH /tenants/{id}/quota", note: tenantQuota},
	{versions: v12, pattern: "DELETE /tenants/{id}/quota", note: tenantQuota},
	{versions: v12, pattern: "GET /tenants/{id}/iam"},
	{versions: v12, pattern: "POST /tenants/{id}/iam"},
	{versions: v12, pattern: "PATCH /tenants/{id}/iam"},

	{versions: all, pattern: "GET /projects/{id}"},
	{versions: all, pattern: "DELETE /projects/{id}"},
	{versions: all, pattern: "GET /projects/{id}/tasks"},
	{versions: all, pattern: "POST /projects/{id}/set_security_groups", note: groupRoles},
	{versions: v12, pattern: "GET /projects/{id}/quota"},
	{versions: v12, pattern: "PUT /projects/{id}/quota"},
	{versions: v12, pattern: "PATCH /projects/{id}/quota"},
	{versions: v12, pattern: "DELETE /projects/{id}/quota"},
	{versions: v12, pattern: "GET /projects/{id}/iam"},
	{versions: v12, pattern: "POST /projects/{id}/iam"},
	{versions: v12, pattern: "PATCH /projects/{id}/iam"},
	{versions: v12, pattern: "POST /projects/{id}/images", refusal: noProjectOf},

	{versions: all, pattern: "GET /flavors"},
	{versions: old, pattern: "POST /flavors", request: withOneCPU, note: "A VM flavor with vm.memory and without vm.cpu gets one CPU."},
	{versions: v12, pattern: "POST /flavors"},
	{versions: all, pattern: "GET /flavors/{id}"},
	{versions: all, pattern: "DELETE /flavors/{id}", note: inUse},
	{versions: all, pattern: "GET /flavors/{id}/tasks"},

	{versions: all, pattern: "GET /images", response: unchanged},
	{versions: all, pattern: "POST /images", note: imageFiles},
	{versions: all, pattern: "GET /images/{id}", response: unchanged},
	{versions: all, pattern: "DELETE /images/{id}", note: inUse},
	{versions: all, pattern: "GET /images/{id}/tasks"},
	{versions: v12, pattern: "GET /images/{id}/iam"},
	{versions: v12, pattern: "POST /images/{id}/iam"},
	{versions: v12, pattern: "PATCH /images/{id}/iam"},

	{versions: old, pattern: "GET /availabilityzones"},
	{versions: old, pattern: "POST /availabilityzones", note: namedOnce},
	{versions: old, pattern: "GET /availabilityzones/{id}"},
	{versions: old, pattern: "DELETE /availabilityzones/{id}", note: inUse},
	{versions: old, pattern: "GET /availabilityzones/{id}/tasks"},
	{versions: v12, pattern: "GET /zones", route: "/v1/availabilityzones"},
	{versions: v12, pattern: "POST /zones", route: "/v1/availabilityzones", note: namedOnce},
	{versions: v12, pattern: "GET /zones/{id}", route: "/v1/availabilityzones/{id}"},
	{versions: v12, pattern: "DELETE /zones/{id}", route: "/v1/availabilityzones/{id}", note: inUse},
	{versions: v12, pattern: "GET /zones/{id}/tasks", route: "/v1/availabilityzones/{id}/tasks"},

	{versions: old, pattern: "GET /deployments/{id}/hosts"},
	{versions: old, pattern: "POST /deployments/{id}/hosts", note: newHost},
	{versions: old, pattern: "GET /hosts/{id}", note: noPassword},
	{versions: old, pattern: "DELETE /hosts/{id}", note: deleteHost},
	{versions: old, pattern: "POST /hosts/{id}/enter_maintenance"},
	{versions: old, pattern: "POST /hosts/{id}/exit_maintenance"},
	{versions: v11, pattern: "POST /hosts/{id}/provision", note: provisioned},
	{versions: old, pattern: "POST /hosts/{id}/resume"},
	{versions: old, pattern: "POST /hosts/{id}/suspend"},
	{versions: old, pattern: "POST /hosts/{id}/set_availability_zone"},
	{versions: old, pattern: "GET /hosts/{id}/tasks"},
	{versions: old, pattern: "GET /hosts/{id}/vms"},
	{versions: v12, pattern: "GET /infrastructure/hosts", route: deployment + "/hosts"},
	{versions: v12, pattern: "POST /infrastructure/hosts", route: deployment + "/hosts", check: agree("zone", "availabilityZone"), request: renamed("zone", "availabilityZone"), note: newHost},
	{versions: v12, pattern: "GET /infrastructure/hosts/{id}", route: "/v1/hosts/{id}", note: noPassword},
	{versions: v12, pattern: "DELETE /infrastructure/hosts/{id}", route: "/v1/hosts/{id}", note: deleteHost},
	{versions: v12, pattern: "POST /infrastructure/hosts/{id}/enter-maintenance", route: "/v1/hosts/{id}/enter_maintenance"},
	{versions: v12, pattern: "POST /infrastructure/hosts/{id}/exit-maintenance", route: "/v1/hosts/{id}/exit_maintenance"},
	{versions: v12, pattern: "POST /infrastructure/hosts/{id}/provision", route: "/v1/hosts/{id}/provision", note: provisioned},
	{versions: v12, pattern: "POST /infrastructure/hosts/{id}/resume", route: "/v1/hosts/{id}/resume"},
	{versions: v12, pattern: "POST /infrastructure/hosts/{id}/suspend", route: "/v1/hosts/{id}/suspend"},
	{versions: v12, pattern: "POST /infrastructure/hosts/{id}/set_availability_zone", route: "/v1/hosts/{id}/set_availability_zone"},
	{versions: v12, pattern: "GET /infrastructure/hosts/{id}/tasks", route: "/v1/hosts/{id}/tasks"},
	{versions: v12, pattern: "GET /infrastructure/hosts/{id}/vms", route: "/v1/hosts/{id}/vms"},

	{versions: old, pattern: "GET /datastores"},
	{versions: old, pattern: "GET /datastores/{id}"},
	{versions: v12, pattern: "GET /infrastructure/datastores", route: "/v1/datastores"},
	{versions: v12, pattern: "GET /infrastructure/datastores/{id}", route: "/v1/datastores/{id}"},
	{versions: v12, pattern: "POST /infrastructure/image-datastores", route: deployment + "/set_image_datastores"},
	{versions: v12, pattern: "POST /infrastructure/sync-hosts-config", route: deployment + "/sync_hosts_config"},

	{versions: old, pattern: "GET /networks", route: "/v1/subnets"},
	{versions: old, pattern: "POST /networks", route: "/v1/subnets", request: each(listedPortGroups, describedAddresses), note: newSubnet},
	{versions: old, pattern: "GET /networks/{id}", route: "/v1/subnets/{id}"},
	{versions: old, pattern: "DELETE /networks/{id}", route: "/v1/subnets/{id}", note: inUse},
	{versions: old, pattern: "POST /networks/{id}/set_portgroups", route: "/v1/subnets/{id}/set_portgroups"},
	{versions: v11, pattern: "POST /networks/{id}/set_default", route: "/v1/subnets/{id}/set_default"},
	{versions: v11 | v12, pattern: "GET /subnets"},
	{versions: v11, pattern: "POST /subnets", request: each(listedPortGroups, describedAddresses), note: newSubnet},
	{versions: v12, pattern: "POST /subnets", request: each(withoutBlanks, withoutPortGroupType, describedAddresses), note: newSubnet},
	{versions: v11 | v12, pattern: "GET /subnets/{id}"},
	{versions: v12, pattern: "PATCH /subnets/{id}"},
	{versions: v11 | v12, pattern: "DELETE /subnets/{id}", note: inUse},
	{versions: v11 | v12, pattern: "POST /subnets/{id}/set_default"},
	{versions: v11, pattern: "POST /subnets/{id}/set_portgroups"},
	{versions: v09, pattern: "GET /portgroups"},
	{versions: v09, pattern: "GET /portgroups/{id}"},
	{versions: v11, pattern: "GET /projects/{id}/networks", route: "/v1/projects/{id}", response: emptyList, note: noVirtual},
	{versions: v11, pattern: "GET /projects/{id}/subnets", route: "/v1/projects/{id}", response: emptyList, note: noVirtual},
	{versions: v11, pattern: "POST /projects/{id}/networks", refusal: noNSX},
	{versions: v11, pattern: "POST /projects/{id}/subnets", refusal: noNSX},
	{versions: v12, pattern: "GET /projects/{id}/routers", route: "/v1/projects/{id}", response: emptyList, note: "Always empty."},
	{versions: v12, pattern: "POST /projects/{id}/routers", refusal: noRouters},
	{versions: v12, pattern: "GET /routers/{id}", refusal: noRouters},
	{versions: v12, pattern: "PATCH /routers/{id}", refusal: noRouters},
	{versions: v12, pattern: "DELETE /routers/{id}", refusal: noRouters},
	{versions: v12, pattern: "GET /routers/{id}/subnets", refusal: noRouters},
	{versions: v12, pattern: "POST /routers/{id}/subnets", refusal: noRouters},

	{versions: old, pattern: "GET /deployments", addsAddress: true},
	{versions: v09, pattern: "POST /deployments", refusal: noDeploy, code: model.CodeDeploymentAlreadyExist},
	{versions: old, pattern: "GET /deployments/{id}", addsAddress: true},
	{versions: v09, pattern: "DELETE /deployments/{id}", refusal: noDeploy},
	{versions: v09, pattern: "POST /deployments/{id}/deploy", refusal: noDeploy},
	{versions: v09, pattern: "POST /deployments/{id}/destroy", refusal: noDeploy},
	{versions: old, pattern: "POST /deployments/{id}/initialize_migration", refusal: noMigration},
	{versions: old, pattern: "POST /deployments/{id}/finalize_migration", refusal: noMigration},
	{versions: v11, pattern: "POST /deployments/{id}/configure_nsx", refusal: noNSX},
	{versions: v12, pattern: "POST /system/configure-nsx", refusal: noNSX},
	{versions: old, pattern: "POST /deployments/{id}/enable_cluster_type", echoes: []string{"type", "imageId"}, note: "Returns a task, as in 1.1.1, that also has the type and the imageId, as in 0.9.1."},
	{versions: old, pattern: "POST /deployments/{id}/disable_cluster_type"},
	{versions: v12, pattern: "POST /system/enable-service-type", route: deployment + "/enable_cluster_type"},
	{versions: v12, pattern: "POST /system/disable-service-type", route: deployment + "/disable_cluster_type"},
	{versions: old, pattern: "POST /deployments/{id}/pause_system"},
	{versions: old, pattern: "POST /deployments/{id}/pause_background_tasks", note: pausedBackground},
	{versions: old, pattern: "POST /deployments/{id}/resume_system"},
	{versions: v12, pattern: "POST /system/pause", route: deployment + "/pause_system"},
	{versions: v12, pattern: "POST /system/pause-background-tasks", route: deployment + "/pause_background_tasks", note: pausedBackground},
	{versions: v12, pattern: "POST /system/resume", route: deployment + "/resume_system"},
	{versions: old, pattern: "POST /deployments/{id}/set_image_datastores", note: storedDatastores},
	{versions: old, pattern: "POST /deployments/{id}/set_security_groups", note: groupRoles},
	{versions: v12, pattern: "POST /system/set-security-groups", route: deployment + "/set_security_groups", note: groupRoles},
	{versions: v11, pattern: "GET /deployments/{id}/size"},
	{versions: v12, pattern: "GET /system/usage", route: deployment + "/size", response: services},
	{versions: v11, pattern: "POST /deployments/{id}/sync_hosts_config"},
	{versions: old, pattern: "GET /deployments/{id}/vms", route: "/v1/deployments/{id}", response: emptyList, note: noManagement},
	{versions: v12, pattern: "GET /system/vms", route: deployment, response: emptyList, note: noManagement},

	{versions: old, pattern: "GET /projects/{id}/clusters"},
	{versions: old, pattern: "POST /projects/{id}/clusters", check: agree("slaveCount", "workerCount"), request: oneOf("slaveCount", "workerCount"),
		note: "slaveCount is another name of workerCount. " + newCluster},
	{versions: old, pattern: "GET /clusters/{id}"},
	{versions: old, pattern: "DELETE /clusters/{id}"},
	{versions: old, pattern: "POST /clusters/{id}/resize", check: agree("newSlaveCount", "newWorkerCount"), request: oneOf("newSlaveCount", "newWorkerCount"), note: "newSlaveCount is another name of newWorkerCount."},
	{versions: v11, pattern: "POST /clusters/{id}/trigger_maintenance"},
	{versions: old, pattern: "GET /clusters/{id}/vms"},
	{versions: v12, pattern: "GET /projects/{id}/services", route: "/v1/projects/{id}/clusters"},
	{versions: v12, pattern: "POST /projects/{id}/services", route: "/v1/projects/{id}/clusters", check: agree("subnetId", "vmNetworkId"), request: each(renamed("subnetId", "vmNetworkId"), loadBalancerAddress),
		note: "The task has the operation CREATE_CLUSTER and an entity of kind cluster. " + newCluster},
	{versions: v12, pattern: "GET /services/{id}", route: "/v1/clusters/{id}"},
	{versions: v12, pattern: "DELETE /services/{id}", route: "/v1/clusters/{id}"},
	{versions: v12, pattern: "POST /services/{id}/resize", route: "/v1/clusters/{id}/resize"},
	{versions: v12, pattern: "POST /services/{id}/trigger_maintenance", route: "/v1/clusters/{id}/trigger_maintenance"},
	{versions: v12, pattern: "POST /services/{id}/change_version", route: "/v1/clusters/{id}/change_version"},
	{versions: v12, pattern: "GET /services/{id}/vms", route: "/v1/clusters/{id}/vms"},

	{versions: all, pattern: "GET /projects/{id}/disks"},
	{versions: all, pattern: "POST /projects/{id}/disks", request: withoutBlankTags},
	{versions: all, pattern: "GET /disks/{id}"},
	{versions: all, pattern: "DELETE /disks/{id}"},
	{versions: all, pattern: "GET /disks/{id}/tasks"},

	{versions: all, pattern: "GET /projects/{id}/vms"},
	{versions: old, pattern: "POST /projects/{id}/vms", check: agree("networks", "subnets"), request: renamed("networks", "subnets")},
	{versions: v12, pattern: "POST /projects/{id}/vms"},
	{versions: all, pattern: "GET /vms/{id}"},
	{versions: all, pattern: "DELETE /vms/{id}"},
	{versions: all, pattern: "GET /vms/{id}/tasks"},
	{versions: all, pattern: "POST /vms/{id}/attach_disk"},
	{versions: all, pattern: "POST /vms/{id}/detach_disk"},
	{versions: all, pattern: "POST /vms/{id}/attach_iso", note: containers},
	{versions: all, pattern: "POST /vms/{id}/detach_iso", note: containers},
	{versions: all, pattern: "POST /vms/{id}/create_image"},
	{versions: all, pattern: "GET /vms/{id}/mks_ticket", note: containers},
	{versions: old, pattern: "GET /vms/{id}/networks", route: "/v1/vms/{id}/subnets", status: http.StatusCreated},
	{versions: v11 | v12, pattern: "GET /vms/{id}/subnets"},
	{versions: all, pattern: "POST /vms/{id}/restart"},
	{versions: all, pattern: "POST /vms/{id}/resume"},
	{versions: all, pattern: "POST /vms/{id}/set_metadata"},
	{versions: all, pattern: "POST /vms/{id}/start"},
	{versions: all, pattern: "POST /vms/{id}/stop"},
	{versions: all, pattern: "POST /vms/{id}/suspend"},
	{versions: all, pattern: "POST /vms/{id}/tags", request: each(without("id"), without("kind"), without("selfLink"))},
	{versions: v11 | v12, pattern: "POST /vms/{id}/acquire_floating_ip", refusal: noFloating},
	{versions: v11 | v12, pattern: "DELETE /vms/{id}/release_floating_ip", refusal: noFloating},

	{versions: all, pattern: "GET /tasks"},
	{versions: all, pattern: "GET /tasks/{id}", advises: true},
}

// Notes that several endpoints share.
const (
	inUse            = "Fails while the object is in use, and names its users. Photon kept the object as PENDING_DELETE until then."
	groupRoles       = "The groups are administrators of the deployment, owners of a tenant, or contributors to a project."
	lightwave        = "Names this server, which also serves Lightwave's /afd/vecs/ssl and /openidconnect/token."
	noManagement     = "Always empty, since Pleiad has no management VMs."
	imageFiles       = "Accepts OVAs and stream-optimized VMDKs, which run on vSphere hosts, and the other formats in [Images](../hosts/images.md). An invalid OVA or VMDK is refused as UnsupportedImageFileType. The settings of an image stay empty."
	storedDatastores = "The names are stored and shown, but have no effect: the server keeps the images and copies them to the datastores of the VMs."
	tenantQuota      = "The quota of a tenant is its resource ticket with the name quota. Projects use it unless they name another ticket."
	deleteHost       = "Also deletes a READY host if it has no VMs."
	namedOnce        = "Names must be unique, since commands accept names instead of ids. They have at most 63 characters."
	newHost          = "The certificate must be [confirmed](../use/photon-clients.md#hosts). The metadata can have fingerprint, driver, ALLOWED_DATASTORES and ALLOWED_NETWORKS."
	provisioned      = "Refreshes the state of the host, which was already provisioned when it was registered."
	newSubnet        = namedOnce + " Clusters need [a range of addresses](../use/photon-clients.md#networks), which the description can give."
	newCluster       = "All workers are created at once, whatever the batch size. See [what the extended properties do](../use/photon-clients.md#clusters)."
	noPassword       = "The answer never contains the password."
	noVirtual        = "Always empty, since there are no virtual subnets."
	pausedBackground = "Until the system is resumed, the controller deletes no old tasks, removes no orphans, restores no lost control planes, does not autoscale, starts no upgrades, and does not fill warm pools. Scheduled backups continue."
)
