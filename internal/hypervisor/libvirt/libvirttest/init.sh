# The first process of a test host, in its own mount and PID namespaces. It runs until its
# input ends, and the kernel then kills all other processes. Arguments: the host's address and UUID.
set -eu
mount --make-rprivate /
mount -t proc proc /proc
mount -t tmpfs -o mode=755 run /run
cp -a /etc /run/etc
mount --bind /run/etc /etc
mkdir -p var/lib/libvirt/images var/log/libvirt var/cache var/lock var/tmp /run/libvirt /run/sshd
ln -s /run var/run
mount --bind var /var

# As on a real host, QEMU is not root and can open /dev/kvm.
groupadd -f libvirt
id libvirt-qemu || useradd -r -U libvirt-qemu
if [ -c /dev/kvm ]; then
  cp -a /dev/kvm /run/kvm
  chmod 666 /run/kvm
  mount --bind /run/kvm /dev/kvm
fi

rm -rf /etc/libvirt /etc/pki
mkdir -p /etc/libvirt /etc/pki/CA /etc/pki/libvirt/private
cp cacert.pem /etc/pki/CA
cp servercert.pem /etc/pki/libvirt
cp serverkey.pem /etc/pki/libvirt/private
cat >/etc/libvirt/libvirtd.conf <<END
listen_addr = "$1"
host_uuid = "$2"
unix_sock_group = "libvirt"
unix_sock_rw_perms = "0770"
auth_unix_ro = "none"
auth_unix_rw = "none"
END
# Security modules and control groups would reach beyond the namespaces.
cat >/etc/libvirt/qemu.conf <<END
user = "libvirt-qemu"
group = "libvirt-qemu"
security_driver = "none"
cgroup_controllers = []
namespaces = []
END

# A guest's systemd reads these settings from the firmware, which make emulation much faster:
#   - Fixed addresses. QEMU 7 translates a library again for each address at which it is loaded.
#   - Timers may be 4 ms late. Go programs sleep for microseconds, and each switch empties QEMU's caches.
#   - Long time slices that a waking program does not interrupt, for the same reason.
# Leave sched/preempt alone. Changing it rewrites much of the running kernel, and QEMU before 8.1 can
# miss such a write from another CPU. The guest then panics with "Oops: int3".
qemu=/usr/bin/qemu-system-x86_64
mkdir /run/bin
cp $qemu /run/bin
ln -s /usr/share /usr/lib /run # QEMU looks for its files next to its directory
cat >/run/qemu-wrapper <<'END'
#!/bin/sh
settings=$(printf 'w- %s\n' '/proc/1/timerslack_ns - - - - 4000000' '/run/debug/sched/base_slice_ns - - - - 20000000' \
  '/run/debug/sched/features - - - - NO_WAKEUP_PREEMPTION' | base64 --wrap 0)
exec /run/bin/qemu-system-x86_64 "$@" \
  -smbios 'type=11,value=io.systemd.credential:sysctl.extra=kernel.randomize_va_space=0' \
  -smbios 'type=11,value=io.systemd.credential:fstab.extra=debugfs /run/debug debugfs defaults' \
  -smbios "type=11,value=io.systemd.credential.binary:tmpfiles.extra=$settings"
END
chmod 755 /run/qemu-wrapper
mount --bind /run/qemu-wrapper $qemu

cd /
virtlogd --daemon
while sleep 0.1; do libvirtd --listen || true; done &
cat
