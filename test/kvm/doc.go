// Package kvm tests the pleiad program with the node image on a real libvirt daemon, in the
// order of docs/hosts/kvm.md. 'make test' runs the short test, and 'make test-kvm' all of them.
package kvm
