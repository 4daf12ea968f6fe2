// Package hosts registers hypervisor hosts, checks their health, keeps one session with each,
// and takes them into and out of maintenance. It also manages availability zones.
package hosts
