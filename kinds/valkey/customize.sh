#!/bin/sh
# With these, "systemctl enable" would take several reloads of systemd.
rm -f /etc/init.d/haproxy /etc/rc?.d/*haproxy
