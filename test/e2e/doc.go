// Package e2e tests Pleiad as its users run it: the real program, LXD daemons as hosts,
// and Kubernetes and Docker Swarm clusters on them. Run it as root with `make e2e`.
// TestVSphere uses the stand-in for vSphere in test/vcenter instead of LXD hosts.
//
// An idle Kubernetes node takes a tenth of a core, so tests share clusters, and few of them
// run at a time. On two cores, more parallel tests make the run slower.
package e2e
