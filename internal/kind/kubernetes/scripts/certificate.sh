#!/bin/sh
# Gives the kubelet the certificate and key on standard input. It takes their file, and the link
# that the kubelet follows.
set -e
umask 077
cat >"$1.new"
mv "$1.new" "$1"
ln -sfn "$1" "$2"
systemctl restart kubelet.service
! systemctl is-active --quiet network-policy.service || systemctl restart network-policy.service
