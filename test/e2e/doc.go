// Package e2e tests Pleiad as its users run it: the real program, LXD daemons as hosts,
// and Kubernetes and Docker Swarm clusters on them. Run it as root with `make e2e`.
// TestVSphere uses the stand-in for vSphere in test/vcenter instead of LXD hosts.
//
// An idle Kubernetes node takes a tenth of a core, so tests share clusters. Two cores carry about ten
// nodes, and a devbox can take over 10 GB of memory, so only one runs at a time. TestVSphere runs next
// to TestCluster, which spends minutes waiting.
package e2e
