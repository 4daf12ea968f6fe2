// Package subnets carries out operations on subnets: the networks that VMs are
// attached to, and the addresses that Pleiad gives out in them.
package subnets
