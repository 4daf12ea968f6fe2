#!/bin/sh
# What Ironic's deploy interface "ansible" needs of a ramdisk: an SSH server, and heartbeats with its address.
set -eu
parameter() { tr ' ' '\n' </proc/cmdline | sed -n "s/^$1=//p"; }
address=$(parameter address)
api=$(parameter ipa-api-url)
ip address add "$address/24" dev eth0
for dir in /run /root /var/tmp; do mount -t tmpfs -o mode=755 scratch $dir; done
mkdir /run/sshd
ssh-keygen -q -t ed25519 -N '' -f /run/hostkey
/usr/sbin/sshd -f /dev/null -h /run/hostkey -o AuthorizedKeysFile=/tmp/key.pub -o StrictModes=no -o 'Subsystem=sftp internal-sftp'

ironic() { curl --fail --silent --noproxy '*' --header 'X-OpenStack-Ironic-API-Version: 1.62' --header 'Content-Type: application/json' "$@"; }
until found=$(ironic "$api/v1/lookup?addresses=$(cat /sys/class/net/eth0/address)"); do sleep 2; done
machine=$(echo "$found" | jq --raw-output .node.uuid)
beat=$(echo "$found" | jq --arg url "https://$address:9999" '{callback_url: $url, agent_token: .config.agent_token, agent_version: "9.0.0"}')
while :; do
	ironic --data "$beat" "$api/v1/heartbeat/$machine" || true
	sleep 10
done
