// Package ironic tests the driver against Debian's Ironic. Run it with "make test-ironic".
package ironic
