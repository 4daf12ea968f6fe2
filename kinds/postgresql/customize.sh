#!/bin/sh
# Patroni creates the database on the data disk.
set -e
for folder in /etc/postgresql/*/main; do [ ! -d "$folder" ] || pg_dropcluster "$(basename "${folder%/main}")" main; done
# With these, "systemctl enable" would take several reloads of systemd.
for service in etcd patroni pgbouncer haproxy; do rm -f /etc/init.d/$service /etc/rc?.d/*$service; done
groupadd --system --users postgres pleiad-backup

# listed NAME prints the words in an operator's file, in whatever encoding an editor has saved them.
listed() { [ ! -e "/etc/patroni/$1" ] || tr ',\r' ' \n' <"/etc/patroni/$1" | tr -cd '\t\n -~' | sed 's/#.*//'; }

# The owner of a database can create a trusted extension, but needs a grant to use a foreign data wrapper.
trust() {
  printf '\ntrusted = true\n' >>"$1.control"
  for script in "$1"--*.sql; do
    grants=$(sed -n 's/^CREATE \(FOREIGN DATA WRAPPER [a-z_]*\).*/GRANT USAGE ON \1 TO writer WITH GRANT OPTION;/p' "$script")
    printf '\n%s\n' "$grants" >>"$script"
  done
}

# PostGIS' scripts run as the superuser, who must not call a user's function that has the name of another.
guard="DO \$\$ BEGIN IF EXISTS (SELECT FROM pg_catalog.pg_proc WHERE proowner <> 10::pg_catalog.oid
    AND pronamespace = pg_catalog.current_schema()::pg_catalog.regnamespace::pg_catalog.oid
    AND (proname ~ '^_?(st_|postgis)'::pg_catalog.text OR proname IN (SELECT proname FROM pg_catalog.pg_proc WHERE pronamespace = 11::pg_catalog.oid)))
  OR EXISTS (SELECT FROM pg_catalog.pg_operator WHERE oprowner <> 10::pg_catalog.oid
    AND oprnamespace = pg_catalog.current_schema()::pg_catalog.regnamespace::pg_catalog.oid)
THEN RAISE 'the schema has operators of its own, or functions with built-in names; choose another schema'; END IF; END \$\$;"
guard_postgis() {
  for script in $(find . -name 'postgis--*.sql' -exec readlink -f {} + | sort -u); do
    { echo "$guard" && cat "$script"; } >guarded && mv guarded "$script"
    echo 'GRANT INSERT, UPDATE, DELETE ON spatial_ref_sys TO writer;' >>"$script"
  done
}

# A further major version needs only the extensions that its databases use, which the rehearsal of an upgrade checks.
common='bloom dblink moddatetime pg_buffercache pg_prewarm pg_stat_statements pgrowlocks pgstattuple postgis postgres_fdw vector'
first=/usr/share/postgresql/17/extension
for server in /usr/lib/postgresql/*/bin/postgres; do
  cd "/usr/share/postgresql/$(echo "$server" | cut -d / -f 5)/extension"
  rm -f postgis--unpackaged*.sql # it would adopt a user's functions
  for name in $common $(listed extensions); do
    [ -e "$first/$name.control" ] || { echo "the image has no extension $name; add its package with --package" >&2 && exit 1; }
    [ ! -e "$name.control" ] || trust "$name"
  done
  echo 'GRANT EXECUTE ON FUNCTION pg_stat_statements_reset(oid, oid, bigint, boolean) TO writer;' >>pg_stat_statements--1.10--1.11.sql
  guard_postgis

  [ "$PWD" != $first ] || continue
  cp $first/pleiad* .
  mkdir -p /usr/local/lib/postgresql
  for program in "${server%/*}"/*; do ln -sf /usr/local/sbin/run-postgresql "/usr/local/lib/postgresql/${program##*/}"; done
done

for name in en_US en_GB en_AU en_CA de_DE es_ES fr_FR it_IT ja_JP ko_KR nl_NL pl_PL pt_BR ru_RU sv_SE tr_TR zh_CN $(listed locales); do
  localedef --inputfile "${name%.*}" --charmap UTF-8 "${name%.*}.UTF-8"
done
rm -r /usr/share/i18n
