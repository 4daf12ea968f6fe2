#!/bin/sh
# Starts the daemon in an emulated host, and runs scripts for the test. Each arrives as one line of
# base64. The answer is a line with the exit status and the output, also in base64.
ip address add 10.0.2.15/24 dev eth0
ip link add guests up type bridge
sleep infinity | sh init.sh 10.0.2.15 "$(cat /proc/sys/kernel/random/uuid)" &
until virsh version >/dev/null 2>&1; do sleep 1; done
exec <>"$(echo /dev/vport*p1)" >&0
echo ready
while read -r script; do
	timeout 180 sh -ec "$(echo "$script" | base64 --decode)" </dev/null >output 2>errors
	status=$?
	[ $status = 0 ] || cat errors >>output
	echo "$status $(base64 --wrap 0 output)"
done
