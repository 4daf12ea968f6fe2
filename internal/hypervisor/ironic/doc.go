// Package ironic runs cluster nodes on physical machines, through a standalone OpenStack Ironic.
//
// A host is the machines of one resource class. Ironic calls them nodes. A VM is a machine whose
// instance_uuid is our ID, which Ironic lets only one client set. CreateVM stores the image's address
// and the config drive in that machine, the first StartVM deploys it, and DeleteVM hands it to Ironic's cleaning.
//
// The config drive is a NoCloud seed, so a node reads it as on KVM and needs no metadata service.
//
// Ironic stores no images. The web server in front of it takes them by PUT, and Ironic downloads them
// from there.
package ironic
