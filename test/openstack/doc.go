// Package openstack tests the driver against Debian's OpenStack. Run it with "make test-openstack".
package openstack
