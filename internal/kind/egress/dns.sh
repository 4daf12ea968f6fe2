#!/bin/sh
# Makes dnsmasq the DNS server of the node and its containers, because systemd-resolved cannot give
# each zone its own servers. It takes the node's address and its domains, and reads options of dnsmasq.
set -eu
link=$(ip -o -4 address show to "$1" | awk '{ print $2; exit }' | grep .)
shift
if ! command -v dnsmasq >/dev/null; then
  [ $# = 0 ] || echo dnsmasq
  exit 0
fi
exec >&2

# Containers cannot reach the node's 127.0.0.1, and users may publish port 53 on its own address.
resolver=169.254.20.53
cat >/etc/pleiad-dns.conf
cat >/etc/pleiad-dns.nft <<END
add table ip pleiad-dns
flush table ip pleiad-dns
add chain ip pleiad-dns input { type filter hook input priority filter; }
add rule ip pleiad-dns input iifname "e*" ip daddr $resolver drop
END
cat >/etc/systemd/system/pleiad-dns.service <<END
[Unit]
Description=Resolver for the company's DNS zones and hosts
StartLimitIntervalSec=0

[Service]
Type=forking
ExecStartPre=nft --file /etc/pleiad-dns.nft
ExecStartPre=ip address replace $resolver/32 dev lo scope host
ExecStart=dnsmasq --conf-file=/etc/pleiad-dns.conf --listen-address=$resolver --bind-interfaces --no-resolv --no-hosts --dns-forward-max=1000
Restart=always
RestartSec=1

[Install]
WantedBy=multi-user.target
END
systemctl enable pleiad-dns.service
systemctl restart pleiad-dns.service

# The file is for the next boot. Reloading the network now could drop the cluster's floating address.
folder=/etc/systemd/network/05-pleiad-0.network.d
mkdir -p $folder
printf '[Network]\nDNS=\nDNS=%s\nDomains=%s ~.\n' $resolver "$*" >$folder/dns.conf
resolvectl dns "$link" $resolver
resolvectl domain "$link" "$@" '~.'
resolvectl flush-caches
