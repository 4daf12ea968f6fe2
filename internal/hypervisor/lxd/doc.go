// Package lxd is the hypervisor driver for LXD and Incus. VMs are system containers, or
// virtual machines if the host has the setting isolation=vm.
//
// A driver talks to one daemon, over its unix socket or over HTTPS with a client
// certificate. It pins the daemon's certificate by its SHA-256. A trust token or a
// password makes the daemon trust our certificate; it is needed only once.
//
// These objects on a host are ours:
//   - instances named pleiad-ID with the keys user.pleiad.*: id, name, owner, address,
//     made, first-routes, and tag.* for people. An instance with such a name but without the key
//     user.pleiad.id belongs to somebody else: the driver neither lists nor touches it;
//   - the alias pleiad-ID of an image, one for each of our images with that content. An
//     image that we uploaded also has the property pleiad.image;
//   - custom storage volumes named pleiad-ID with the key user.pleiad.owner.
//
// User data is in the key cloud-init.user-data. Programs in a container read it without any
// network from the socket /dev/lxd/sock (Incus: /dev/incus/sock) with
// GET /1.0/config/cloud-init.user-data. cloud-init's LXD datasource finds it as well. A
// virtual machine gets a NoCloud seed disc instead.
//
// Instances use no profiles, only the settings that the driver gives them.
//
// A Driver is safe for concurrent use. It holds one pool of connections and the last
// 64 KiB of each console that was read, because LXD returns the console output of a
// running container only once.
package lxd
