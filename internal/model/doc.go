// Package model defines the objects that Pleiad manages (tenants, resource tickets,
// projects, flavors, images, availability zones, hosts, datastores, subnets, VMs, clusters
// and tasks), their states and validation, and errors with codes.
//
// The store keeps these types and the API serves them. Their JSON names are those of Photon
// Controller's v1.1 API, so that its clients find their fields.
//
// The public package client/types is generated from them. It leaves out the fields that are tagged
// `client:"-"`, which are the controller's bookkeeping.
//
// Passwords, private keys and tokens are stored in Secret records, which no API route
// serves. Two other places may hold secrets: a VM's Environment and UserData, which the API
// removes from its answers, and the bodies of requests and answers that are never stored,
// such as HostCreateSpec and Token.
//
// The package is pure: it does no I/O, reads no clock and starts no goroutine. Times are
// milliseconds since the Unix epoch, as in Photon's API. Values are plain data: do not
// change a value that goroutines share.
package model
