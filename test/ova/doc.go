// Package ova tests the OVA in the node image that PLEIAD_MACHINE_IMAGE names, without
// Pleiad's drivers: govmomi imports it, and QEMU boots its disk on VMware's virtual hardware.
// "make test" runs the import, and "make test-kvm" also the boots.
package ova
