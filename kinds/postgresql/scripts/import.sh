#!/bin/bash
# Loads a dump or another server's database in one transaction, so a failure changes nothing. A check loads only the
# schema, and rolls back.
. scripts/common.sh
. scripts/source.sh
. scripts/dump.sh

request=$(cat)
field() { jq -r "$1 // empty" <<<"$request"; }
file=$(field .file) follow=$(field .follow) check=$(field .check) password=$(field .password) database=$(field '.database // "app"')

# user_relations are those that a dump has.
user_relations="pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname !~ '^(pg_|information_schema$)'
  AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')"
published="$user_relations AND relkind = 'r' AND relpersistence = 'p'"

check_target() {
  table=$(on_target --command "SELECT c.oid::regclass FROM $user_relations LIMIT 1" 2>&1) ||
    fail "cannot open the database $database: ${table##*FATAL:  }; create it with CREATE DATABASE, or name another"
  [ -z "$table" ] || fail "the database $database is not empty: it has $table; name an empty one with --database"
  [ -z "$follow" ] || [ -z "$(sql "SELECT subname FROM pg_subscription WHERE subname = '$feed'")" ] ||
    fail "the cluster already follows a source; run its action cut-over or stop-following first"
}

# read_address accepts no option that could name a file of this node.
read_address() {
  [[ $(field .scheme) =~ ^postgres(ql)?$ && -n $(field .user) ]] || fail "the URL must have the form postgresql://USER@HOST/DATABASE; correct it"
  [ -z "$(field '.options // {} | del(.sslmode) | keys[0]')" ] || fail "the URL can have only the option sslmode; remove the others"

  address=$(jq -r '(.options.sslmode // "prefer") as $mode | [
    "host=\(.host | @uri)", "port=\(.port // 5432)", "user=\(.user | @uri)", "dbname=\(.path // .user | @uri)", "sslmode=\($mode | @uri)",
    ("sslrootcert=/etc/ssl/certs/ca-certificates.crt" | select($mode | startswith("verify")))] | "postgresql://?" + join("&")' <<<"$request")
}

check_source() {
  version=$(ask_source 'SHOW server_version_num' 2>&1) || fail "cannot connect to the source: $(head -n 1 <<<"${version#psql: error: }")"
  ((version / 10000 <= $(<$data/PG_VERSION))) || fail "the source has PostgreSQL $((version / 10000)), which is newer than the cluster; import it into a cluster of that version"

  ask_source "SELECT 'these other databases of the source are left out: ' || string_agg(datname, ', ') FROM pg_database
    WHERE NOT datistemplate AND datname NOT IN ('postgres', 'rdsadmin', current_database()) HAVING count(*) > 0" >>"$work/remarks"

  collation='SELECT datcollate FROM pg_database WHERE datname = current_database()'
  theirs=$(ask_source "$collation") ours=$(on_target --command "$collation")
  [ "$theirs" = "$ours" ] || echo "text is sorted by $ours and not by $theirs, unless you import into a database with that locale" >>"$work/remarks"
}

check_followable() {
  [ -n "$password" ] || fail "PostgreSQL follows only a server that asks for a password; pass one"
  [ "$(ask_source 'SHOW wal_level')" = logical ] || fail "the source cannot be followed; set its wal_level to logical, and restart it"

  keyless=$(ask_source "SELECT c.oid::regclass FROM $published AND relreplident <> 'f' AND NOT EXISTS
    (SELECT FROM pg_index WHERE indrelid = c.oid AND (indisreplident OR indisprimary AND relreplident = 'd')) LIMIT 1")
  [ -z "$keyless" ] || fail "the source would refuse to update $keyless while it is followed; give such tables a primary key, or REPLICA IDENTITY FULL"

  ask_source "SELECT 'changes of the schema, and tables that are created from now on, are not followed'
    UNION ALL SELECT 'large objects that are left out: ' || count(*) FROM pg_largeobject_metadata HAVING count(*) > 0
    UNION ALL SELECT 'unlogged tables that stay empty: ' || count(*) FROM $user_relations AND relkind = 'r' AND relpersistence = 'u'
      HAVING count(*) > 0" >>"$work/remarks"
}

# publish creates what a subscription needs on the source. A check does it too, which shows that the user may.
publish() {
  leave_source || return # a killed import leaves it
  tables=$(ask_source "SELECT ' FOR TABLE ' || string_agg(format('ONLY %I.%I', nspname, relname), ', ') FROM $published") || return
  { restricted && echo "CREATE PUBLICATION $feed$tables"; } | on_source psql "${psql[@]:1}" || return
  ask_source "SELECT pg_create_logical_replication_slot('$feed', 'pgoutput')" >/dev/null
}

statements() {
  if [ -n "$file" ]; then
    pleiad-agent backup "$file" | as_nobody zstd --decompress --stdout --force | as_statements
  elif [ -n "$check$follow" ]; then
    on_source pg_dump --no-password --schema-only
  else
    on_source pg_dump --no-password
  fi
}

ending() {
  [ -z "$check" ] || { echo 'ROLLBACK;' && return; }
  [ -z "$follow" ] || printf "CREATE SUBSCRIPTION %s CONNECTION \$\$%s&password=%s\$\$ PUBLICATION %s WITH (create_slot = false);\n" \
    "$feed" "$address" "$(field '.password | @uri')" "$feed"
  echo 'COMMIT;'
}

load() {
  {
    restricted && echo 'BEGIN;'
    statements 2>"$work/source" | portable 2>"$work/dump" && ending
  } | on_target --output /dev/null 2>"$work/target"
}

# cause prints the first failure in the pipe. Those behind it only follow from it, and those before it end without a word.
cause() {
  sed -nE '/Broken pipe|output file/d; s/^(pg_dump: |pg_restore: |zstd: )?error: (.*)/cannot read the source: \2/p; s/^zstd: (.*)/cannot unpack the file: \1/p' "$work/source"
  cat "$work/dump"
  sed -nE 's/^(psql:[^ ]* )?(ERROR|FATAL|error): +//p' "$work/target" | sed -E "s/.*extension \".*/&; drop it in the source, or ask an operator for an image that allows it/"
  tail -n 1 "$work/target" | tr ';' ,
}

work=$(mktemp -d) must_leave=
trap '[ -z "$must_leave" ] || leave_source 2>/dev/null || true; rm -rf "$work"' EXIT
touch "$work/notes" "$work/remarks"

check_target
if [ -z "$file" ]; then
  read_address
  check_source
fi
if [ -n "$follow" ]; then
  check_followable
  must_leave=true
  publish 2>"$work/source" || fail "the source cannot be followed: $(sed -n 's/^ERROR: *//p' "$work/source"); use a role that owns the tables and has REPLICATION"
fi

load || fail "$(cause | head -n 1)"
if [ -n "$check" ]; then
  cat "$work/notes" "$work/remarks"
else
  must_leave=
  on_target --command ANALYZE 2>/dev/null || true
fi
