// Package clustercmd has the commands for clusters, and for their nodes, pools, monitoring and webhooks.
package clustercmd
