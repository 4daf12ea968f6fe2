// Package faults tests three server processes that share a three-member etcd. It kills, stops
// or disconnects them while clusters are created, resized and deleted. The simulated hosts and
// nodes run in the test process, so they survive these faults.
package faults
