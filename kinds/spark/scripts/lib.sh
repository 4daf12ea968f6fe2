# shellcheck shell=sh
# status prints what the web UI at ADDRESS:PORT knows, as JSON.
status() {
	curl -fsS --noproxy '*' --max-time 5 "http://$1/json/"
}

# workers prints the address of each worker whose state at the master matches a pattern.
workers() {
	master=$(status "$PLEIAD_LEADER:8080") &&
		echo "$master" | jq -r --arg state "$1" '.workers[] | select(.state | test($state)) | .host'
}

# absent prints the name of each worker of the roster on standard input that is not in such a state.
absent() {
	present=$(workers "$1") || return
	while read -r name address role; do
		if [ "$role" = worker ] && ! echo "$present" | grep -qxF "$address"; then
			echo "$name"
		fi
	done
}
