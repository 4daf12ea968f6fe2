#!/bin/sh
# All agents are registered, a task runs, and a user can do no more than that.
set -e
# shellcheck source=test/api.sh
. /test/api.sh

expect() { [ "$2" = "$3" ] || { echo "$1: got $2, want $3" >&2; exit 1; }; }

# run prints the last state of a task that runs as a Unix user.
run() {
  LIBPROCESS_IP=127.0.0.1 timeout 300 mesos-execute --master="$MESOS_MASTER" --principal="$MESOS_PRINCIPAL" --secret="$MESOS_SECRET" --task='{
    "name": "proof", "task_id": {"value": "proof"}, "agent_id": {"value": ""},
    "resources": [{"name": "cpus", "type": "SCALAR", "scalar": {"value": 0.5}}, {"name": "mem", "type": "SCALAR", "scalar": {"value": 128}}],
    "command": {"user": "'"$1"'", "value": "id -un | grep -x tasks"}}' 2>&1 | tee /dev/stderr | grep -o 'update TASK_[A-Z]*' | tail -n 1
}

expect "a task" "$(run tasks)" "update TASK_FINISHED"

case $PLEIAD_TEST_STAGE in grown | recovered | upgraded) want=2 ;; *) want=1 ;; esac
agents=$(call '{"type": "GET_AGENTS"}')
expect "the known agents" "$(echo "$agents" | jq '.get_agents | .agents + .recovered_agents | length')" "$want"

[ "$PLEIAD_TEST_STAGE" = created ] || exit 0
expect "a task as root" "$(run root)" "update TASK_ERROR"
status() { "$@" --output /dev/null --write-out '%{http_code}' 2>/dev/null || true; }
drain=$(echo "$agents" | jq '{type: "DRAIN_AGENT", drain_agent: {agent_id: .get_agents.agents[0].agent_info.id}}')
expect "a drain by a user" "$(status call "$drain")" 403
expect "a wrong password" "$(status call '{"type": "GET_AGENTS"}' --user user:wrong)" 401
expect "no certificate" "$(status curl --cacert "$LIBPROCESS_SSL_CA_FILE" "$MESOS_URL/health")" 000
