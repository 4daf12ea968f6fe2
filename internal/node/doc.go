// Package node is the agent that runs inside each node. It configures the node's network,
// registers with a controller, applies the plan that it gets from there, and reports the
// progress.
//
// [Run] is the whole agent. Its parts, in the order in which a node needs them:
//
//   - source.go reads the bootstrap document from the hypervisor, without waiting for
//     cloud-init. guest.go and instance.go do so in VMs: from guestinfo or a NoCloud seed.
//   - network.go sets the host name and the addresses.
//   - identity.go registers the node and renews its certificate, even after it has expired.
//   - client.go sends requests to the controllers over mutual TLS. The node accepts no
//     connections.
//   - applier.go decides which step of each lane is next. It is a pure state machine.
//   - engine.go runs the steps through executor.go, each in a goroutine of its own.
//   - observer.go runs the plan's observations.
//   - loops.go fetches plans, and sends reports and heartbeats.
//   - calls.go runs programs for users who read the node's logs or open a shell.
//
// A step with unchanged content runs only once, unless it fails or is interrupted. The agent
// saves the start and end of each step in /var/lib/pleiad (state.go), so it can be killed at any
// time. When it stops, it also stops its child processes. The systemd unit must keep
// KillMode=control-group, which does the same if the agent is killed.
//
// The agent never logs the content of files, tokens, standard input, environment variables or
// the output of commands.
//
// Run waits for all goroutines that it starts. A Client is safe for concurrent use; nothing else
// here is used outside Run.
package node
