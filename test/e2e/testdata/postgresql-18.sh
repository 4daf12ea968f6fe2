#!/bin/sh
# Usage: postgresql-18.sh FOLDER
# Fills a folder with a flat apt repository and its key, key.asc. Its package postgresql-18 stands in for that of the
# PostgreSQL project: it has conda-forge's build from "hack/install postgresql-18", at Debian's paths.
set -eu
cd "$1"
prefix=/usr/lib/postgresql/18
mkdir -p package/DEBIAN package$prefix package/usr/share/postgresql
for part in /usr/local/lib/pleiad-test/postgresql-18.6/*; do cp -a "$part/." package$prefix; done
chmod -R a+rX package
rm -r package$prefix/include
ln -s $prefix/share package/usr/share/postgresql/18
ln -s /usr/share/zoneinfo package$prefix/share/zoneinfo

# A conda package has a long placeholder for its prefix, which is replaced in each C string.
PREFIX=$prefix perl -0777 -pi -e 's{/home/conda/\S+?_h_env_placehold[a-z_]*([^\0]*)}{pack "a" . length $&, $ENV{PREFIX} . $1}ge' \
  package$prefix/bin/postgres package$prefix/bin/initdb package$prefix/bin/pg_*

# Debian's clients look for the server's socket in /run, and conda-forge's in /tmp.
mv package$prefix/bin/psql package$prefix/bin/psql.conda
cat >package$prefix/bin/psql <<END
#!/bin/sh
PGHOST=\${PGHOST:-/run/postgresql} exec $prefix/bin/psql.conda "\$@"
END
chmod +x package$prefix/bin/psql

cat >package/DEBIAN/control <<END
Package: postgresql-18
Version: 18.6-1
Architecture: $(dpkg --print-architecture)
Maintainer: Pleiad
Depends: postgresql-17
Description: PostgreSQL 18 for tests
END
dpkg-deb -Zzstd -z1 --root-owner-group --build package server.deb >/dev/null

sum() { sha256sum "$1" | cut -d ' ' -f 1; }
{ cat package/DEBIAN/control && printf 'Filename: ./server.deb\nSize: %s\nSHA256: %s\n' "$(wc -c <server.deb)" "$(sum server.deb)"; } >Packages
rm -r package

GNUPGHOME=$(mktemp -d)
export GNUPGHOME
trap 'gpgconf --kill gpg-agent; rm -r "$GNUPGHOME"' EXIT
gpg --quiet --batch --passphrase '' --quick-generate-key tests ed25519
gpg --armor --export >key.asc
printf 'Date: %s\nSHA256:\n %s %s Packages\n' "$(date -Ru)" "$(sum Packages)" "$(wc -c <Packages)" | gpg --clearsign >InRelease
