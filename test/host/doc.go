// Package host tests Pleiad on the host that most users have: Incus or LXD on Debian 13, with systemd, AppArmor
// and control groups v2. The host is an emulated machine. Run the tests with `make test-host`.
package host
