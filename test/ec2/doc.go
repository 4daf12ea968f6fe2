// Package ec2 tests the driver for Amazon EC2 against moto, which imitates its API. Containers and an
// emulated machine stand in for instances. Run `make test-ec2`.
package ec2
