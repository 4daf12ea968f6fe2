#!/bin/sh
# Runs the program with this link's name from a node image, which is unpacked next to the script.
# The program sees the working directory, the home directory and the devbox. The mounts must stay in
# their own namespace, because "devbox down" deletes all that it finds below the devbox.
set -eu

here=$(dirname "$(readlink -f "$0")")

# shellcheck disable=SC2016 # the inner shell expands these
exec unshare --mount sh -euc '
root=$1/root devbox=${1%/clients/*}
shift

for dir in /dev /proc /tmp "${HOME:-/root}" "${XDG_CACHE_HOME:-}" "$devbox"; do
	if [ -d "$dir" ] && [ "$dir" != / ]; then
		mkdir -p "$root$dir"
		mount --rbind "$dir" "$root$dir"
	fi
done
mount --bind . "$root/mnt"
cp /etc/hosts "$root/etc/hosts"

unshare=$(command -v unshare)
PATH=/usr/local/bin:/usr/bin:/usr/sbin
exec "$unshare" --root "$root" --wd /mnt "$@"
' sh "$here" "${0##*/}" "$@"
