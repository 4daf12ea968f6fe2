package libvirttest

import "testing"

// ServeStorage starts servers for NFS and iSCSI at an address, which end with the host. The export
// /share is the host's directory /var/share, and the only iSCSI disk is its file /var/lun.
func (h *Host) ServeStorage(t testing.TB, address string) {
	t.Helper()
	h.Shell(t, StorageServers, address)
}

// StorageServers is the script of ServeStorage. It takes the address, and changes /var and /run.
const StorageServers = `mkdir -p /var/share /var/lib/nfs/ganesha /run/ganesha
cat >/run/ganesha.conf <<END
NFS_CORE_PARAM { Bind_addr = $1; Protocols = 4; Enable_RQUOTA = false; Enable_NLM = false; Enable_UDP = false; }
NFSV4 { Graceless = true; Only_Numeric_Owners = true; }
NFS_KRB5 { Active_krb5 = false; }
EXPORT { Export_Id = 1; Path = /var/share; Pseudo = /share; Access_Type = RW; Squash = None; Protocols = 4; Filesystem_id = 1.1; FSAL { Name = VFS; } }
END
mount -t tmpfs share /var/share
ganesha.nfsd -f /run/ganesha.conf -L /var/log/ganesha.log >/dev/null 2>&1
truncate --size 8M /var/lun
tgtd --iscsi portal=$1:3260 >/dev/null 2>&1
timeout 60 sh -c 'until tgtadm --mode target --op new --tid 1 --targetname iqn.2027-01.test:lun; do sleep 0.2; done'
tgtadm --mode logicalunit --op new --tid 1 --lun 1 --backing-store /var/lun
tgtadm --mode target --op bind --tid 1 --initiator-address ALL`
