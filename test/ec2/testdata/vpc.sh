#!/bin/sh
# Makes a bridge behave like a VPC. Its ports are isolated, so this machine routes every packet, and ARP moves no address.
# The bridge DATACENTER stands for a network behind a VPN. No packet leaves these two networks.
# Usage: vpc.sh up|down BRIDGE DATACENTER
set -eu
vpc=$2 datacenter=$3
ip link delete "$datacenter" 2>/dev/null || true
nft delete table ip "$vpc" 2>/dev/null || true
ip route delete unreachable 100.96.0.0/14 2>/dev/null || true
[ "$1" = up ] || exit 0

ip route add unreachable 100.96.0.0/14
for gateway in 100.96.32.1 100.96.64.1 100.97.0.1; do
	ip address add "$gateway/32" dev "$vpc"
done
sysctl -q "net.ipv4.conf.$vpc.proxy_arp_pvlan=1" "net.ipv4.neigh.$vpc.proxy_delay=0"
ip link add "$datacenter" up type bridge
ip address add 100.98.0.1/24 dev "$datacenter"
nft -f - <<END
table ip $vpc {
	chain early {
		# Packets that are not tracked escape LXD's masquerading.
		type filter hook prerouting priority raw
		iifname { $vpc, $datacenter } notrack
		iifname $vpc ip protocol vrrp drop
		iifname { $vpc, $datacenter } ip daddr != { 100.96.0.0/14, 255.255.255.255 } drop
	}
	chain own {
		type filter hook output priority raw
		oifname $vpc icmp type redirect drop
		ip daddr 100.96.0.0/14 notrack
	}
}
END
