#!/bin/bash
# These functions turn a dump into the statements that writer can run.
# shellcheck disable=SC2154 # import.sh sets the variables

# as_statements reads a dump in any format that pg_dump can write to one file.
as_statements() {
  magic=$(dd bs=1 count=5 status=none | tr '\0' ' ')
  { printf %s "$magic" && cat; } | case $magic in
    PGDMP) as_nobody "$bin/pg_restore" --format custom --file - ;;
    toc.d) as_nobody "$bin/pg_restore" --format tar --file - ;;
    *) cat ;;
  esac
}

# portable drops the entries that name the source's roles or need a superuser, and counts them in $work/notes. It goes by the
# comment with which pg_dump starts each entry, because the body of a function can have any line. It fails unless the dump is whole.
portable() {
  awk -v major="$(<"$data/PG_VERSION")" -v check="$check" -v feed="$feed" -v notes="$work/notes" '
    function refuse(cause) { print cause >"/dev/stderr"; failed = 1; exit 1 }
    function field(name) { return match($0, name ": [^;]*") ? substr($0, RSTART + length(name) + 2, RLENGTH - length(name) - 2) : "" }
    function note(count, text) { if (count) print text ": " count >notes }

    copying { copying = $0 !~ /^\\\.\r?$/; if (!skipping) print; next }
    { sub(/\r$/, "") }
    !begun {
      if (/^-- PostgreSQL database cluster dump/) refuse("the file is a dump of a whole server; dump each database with pg_dump")
      if (/^-- PostgreSQL database dump/) begun = 1
      else if (NR > 20) exit
      next
    }

    /^-- Dumped from database version/ && int($6) > major { refuse("the source has PostgreSQL " $6 ", which is newer than the cluster; import it into a cluster of that version") }
    /^-- PostgreSQL database dump complete/ { complete = 1 }
    /^-- (Data for )?Name: .*; Type: .*; Owner: / {
      name = field("Name"); type = field("Type"); owner = field("Owner")
      if (type == "DATABASE") refuse("the dump creates its database; dump it without --create")

      group = type ~ /ACL$/ ? "rights" : type ~ /^(PUBLICATION|SUBSCRIPTION)/ ? "feeds" : type ~ /^(EVENT TRIGGER|SECURITY LABEL)$/ ? "hooks" : ""
      if (name ~ "^" feed) group = "own"
      isData = type ~ /^(TABLE DATA|BLOBS|MATERIALIZED VIEW DATA)$/
      isGiven = type == "COMMENT" && name ~ /^(EXTENSION|PUBLICATION|SUBSCRIPTION|EVENT TRIGGER) / || type == "SCHEMA" && name == "public"
      skipping = group != "" || isGiven || isData && check
      if (type !~ /^(PUBLICATION|SUBSCRIPTION) /) left[group]++
      if (owner !~ /^-?$/ && owner != "writer" && !skipping && !(owner in owners)) { owners[owner]; list = list (list ? ", " : "") owner }
    }
    type == "TABLE DATA" && /^COPY .* FROM stdin;$/ { copying = 1 }

    { isOwner = previous == "" && /^ALTER .* OWNER TO .*;$/; previous = $0 }
    skipping || isOwner || /^\\(un)?restrict / || /^SET (default_tablespace = |SESSION AUTHORIZATION )/ { next }
    type ~ /^(BLOB|LARGE OBJECT)/ && /^(BEGIN|COMMIT);$/ { next }
    { print }

    END {
      if (failed) exit 1
      if (!begun) refuse("the file is not a dump that pg_dump has written; load other SQL with psql")
      if (!complete) refuse("the dump is incomplete, because its end is missing; dump the database again")
      if (list) print "roles and their passwords are left out, and writer owns the objects of " list >notes
      note(left["rights"], "objects whose privileges are left out")
      note(left["feeds"], "publications and subscriptions that are left out")
      note(left["hooks"], "event triggers and security labels that are left out")
    }'
}
