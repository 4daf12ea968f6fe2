// Package files tests export, diff and apply from the command line, against the real API and controller with
// simulated hosts.
package files
