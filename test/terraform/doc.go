// Package terraform tests the provider with the real OpenTofu, against a real controller with simulated hosts.
package terraform
