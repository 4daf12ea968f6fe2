#!/bin/sh
# Runs one emulated machine at a time, whose files are in the current directory.
# Usage: emulator.sh start QEMU-ARGUMENT... | tell MONITOR-COMMAND... | running | shutdown | stop
set -eu

# QEMU removes the file when it ends.
running() { [ -s qemu.pid ] && kill -0 "$(cat qemu.pid)" 2>/dev/null; }

start() {
  rm -f monitor.in
  mkfifo monitor.in
  touch monitor.out

  # Coarse timers, long time slices and fixed addresses are faster to emulate.
  settings=$(printf 'w- %s\n' '/proc/1/timerslack_ns - - - - 4000000' '/run/debug/sched/base_slice_ns - - - - 20000000' \
    '/run/debug/sched/features - - - - NO_WAKEUP_PREEMPTION' | base64 --wrap 0)

  qemu-system-x86_64 -nodefaults -display none -cpu Nehalem -smp 2 -m 3G -daemonize -pidfile qemu.pid -monitor pipe:monitor \
    -chardev file,id=console,path=console,append=on -serial chardev:console -device virtio-rng-pci \
    -smbios 'type=11,value=io.systemd.credential:sysctl.extra=kernel.randomize_va_space=0' \
    -smbios 'type=11,value=io.systemd.credential:fstab.extra=debugfs /run/debug debugfs defaults' \
    -smbios "type=11,value=io.systemd.credential.binary:tmpfiles.extra=$settings" "$@"
}

tell() { ! running || printf '%s\n' "$@" >monitor.in; }

shutdown() {
  tell system_powerdown
  for _ in $(seq 60); do ! running || sleep 1; done
  stop
}

stop() {
  ! running || kill "$(cat qemu.pid)"
  while running; do sleep 0.1; done
}

"$@"
