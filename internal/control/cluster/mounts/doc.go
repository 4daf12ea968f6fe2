// Package mounts lets a backup or a restore work on the nodes of a Kubernetes cluster: it runs kubectl, gives a node a disk, and runs
// restic on that.
//
// It needs nothing in the node's image but an agent that answers calls. The server sends its own restic to the node, and restic
// ends when the call does. It reaches the repository through this server, with a token that lasts as long.
package mounts
