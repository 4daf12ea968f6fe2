// Package hostcmd has the commands for hosts, machines, zones, datastores, subnets and orphans.
package hostcmd
