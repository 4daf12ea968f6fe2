// Package e2e tests Pleiad as its users run it: the real program, LXD daemons as hosts,
// and clusters of each kind on them. TestVSphere uses the stand-in for vSphere
// in test/vcenter instead of LXD hosts.
//
// `make e2e-quick` runs TestScenarios without its slow scenarios, and `make scenario NAME=…` runs any of them.
// `make e2e` runs the long tests, which repeat these steps in harder cases. Both need root.
//
// An idle Kubernetes node takes a tenth of a core, so tests share clusters. Two cores carry about ten
// nodes, and a devbox can take over 10 GB of memory, so only one runs at a time. TestVSphere runs next
// to TestCluster, which spends minutes waiting.
package e2e
