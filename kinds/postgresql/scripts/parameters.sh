#!/bin/sh
# shellcheck source=kinds/postgresql/files/usr/local/lib/postgresql.sh
. /usr/local/lib/postgresql.sh

# check_parameters fails for a value that PostgreSQL does not know, such as a time zone. A running server would
# ignore it, and then not start again.
check_parameters() {
  problem=$(jq --raw-output0 'to_entries[] | "--\(.key)=\(.value)"' /etc/patroni/parameters.json |
    as_postgres xargs --null "$bin/postgres" -C port -D / --config_file=/dev/null 2>&1) && return
  echo "PostgreSQL refuses a parameter: $(echo "$problem" | sed -n 's/.* \(FATAL\|DETAIL\): *//p' | paste -sd ' ')" >&2
  exit 1
}
