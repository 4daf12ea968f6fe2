# shellcheck shell=sh
# replicas runs rabbitmq-queues, which exits with 0 even if it has failed for some queues.
replicas() {
	errors=$(rabbitmq-queues "$@" --errors-only --silent)
	[ -z "$errors" ] || { echo "$errors"; return 1; }
}
