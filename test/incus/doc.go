// Package incus tests a real cluster on a devbox whose host runs Incus. Run it with `make test-incus`.
package incus
