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

cd /
virtlogd --daemon
while sleep 0.1; do libvirtd --listen || true; done &
cat
