// Package lxdhost starts LXD or Incus daemons for the devbox and for tests, and removes them again.
//
// Each daemon has a directory of its own for its LXD_DIR, pool, log and state. It runs next to
// any LXD or Incus that the machine has, needs no systemd, and keeps running after the command
// that started it. Up is idempotent, and Down leaves the machine as it was. A registry under
// /run tracks what several daemons share (lxcfs, kernel settings), so that it can be restored
// when the last daemon is removed.
//
// Down identifies everything it removes by the daemon's directory or bridge, never by a
// process name alone. It therefore works for a healthy daemon, for one that was killed and
// for one that never started. Up and Down must not run at the same time for the same
// directory. Both need root.
package lxdhost
