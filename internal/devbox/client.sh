#!/bin/sh
# Runs the program with this link's name from a node image, which is unpacked next to the script.
# The program sees the working directory, the home directory and the devbox. Its mounts end with it.
set -eu

here=$(dirname "$(readlink -f "$0")")
if [ "${1-}" != --in-own-mounts ]; then
	exec unshare --mount "$0" --in-own-mounts "$@"
fi
shift

root=$here/root
for dir in /dev /proc /tmp; do
	mount --rbind "$dir" "$root$dir"
done
for dir in "${HOME:-/root}" "${XDG_CACHE_HOME:-}" "${here%/clients/*}"; do
	if [ -d "$dir" ] && [ "$dir" != / ]; then
		mkdir -p "$root$dir"
		mount --rbind "$dir" "$root$dir"
	fi
done
mount --bind . "$root/mnt"
cp /etc/hosts "$root/etc/hosts"

unshare=$(command -v unshare)
PATH=/usr/local/bin:/usr/bin:/usr/sbin
exec "$unshare" --root "$root" --wd /mnt "${0##*/}" "$@"
