// Package servertest tests the client against the real API. In package client itself, these tests would
// make `go mod tidy` download the server's dependencies for everyone who imports it.
package servertest
