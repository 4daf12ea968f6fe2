// Package endpoint replaces the floating address on the nodes of a cluster whose network has none.
//
// Each control plane node gives itself model.InnerEndpoint while its kind's check passes, and says so on a
// port of its own: to the user's load balancer, and to the other nodes. Every node asks there, and lets its
// kernel translate that address to a node that serves. So the programs of a kind work as they do with a
// floating address, and need neither a server nor the user's endpoint.
//
// No packet passes through this program. If it ends, connections go on, but do not fail over.
package endpoint
