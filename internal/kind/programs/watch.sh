#!/bin/sh
# Prints "restarted PROGRAM COUNT crashing|stable LAST WORDS" for each program that has been restarted, and
# nothing on a healthy node. It finds systemd's services itself. Its arguments are static pods, as PROGRAM=LOGS,
# where LOGS is a pattern of the kubelet's files.
now=$(date +%s)

# A run that is shorter than this many seconds may be part of a crash loop.
short=150

# last_words prints the line of a log that most likely says why its program has ended, or else its end.
last_words() {
  awk '/(^|[ ])(panic:|fatal error:|FATAL|PANIC|Error:)|"(fatal|panic)"|level=(fatal|panic) |"command failed"|"Failed to start .* err=/ { cause = $0 }
    NF { before = last; last = $0 }
    END {
      if (before && length(before last) < 200) last = before "; " last
      print substr(cause ? cause : last, 1, 1000)
    }'
}

# outlasts AGE RUN succeeds if a program has run so much longer than last time that it has probably recovered.
outlasts() { [ "$2" -gt $short ] || [ "$1" -gt $((2 * $2 + 20)) ]; }

journal() { journalctl --boot --quiet --no-pager "$@" 2>/dev/null; }

# restarts prints each service with the number of its restarts, the times of the last two, and the longer of the last two runs.
restarts() {
  journal --lines 500 --output short-unix _PID=1 MESSAGE_ID=5eb03494b6584870a536b337290809b3 | awk -v never=$((short + 1)) '
    sub(/\.service:$/, "", $4) && $4 !~ /getty/ { third[$4] = second[$4]; second[$4] = last[$4]; last[$4] = int($1); count[$4]++; counter[$4] = $NF + 0 }
    END {
      for (u in last) {
        run = last[u] - second[u] > second[u] - third[u] ? last[u] - second[u] : second[u] - third[u]
        print u, (counter[u] > count[u] ? counter[u] : count[u]), second[u] + 0, last[u], (third[u] ? run : never)
      }
    }' | sort | head -n 20
}

restarts | while read -r name count before last run; do
  during="--since @$before --until @$((last + 1))" state=crashing
  ! outlasts $((now - last)) "$run" || state=stable
  # shellcheck disable=SC2086 # several options
  case $(journal $during --lines 1 --output cat _PID=1 MESSAGE_ID=98e322203f7a4ed290d09fe03c09fe15 "UNIT=$name.service") in
    *status=9/KILL*) words="it was killed, as when memory runs out" ;;
    *) words=$(journal $during --lines 400 --output cat "_SYSTEMD_UNIT=$name.service" | last_words) ;;
  esac
  echo "restarted $name $count $state $words"
done

# The kubelet names each log after the number of restarts, and starts each line with its time.
began() { date --date "$(head -n 1 "$1" | cut -d ' ' -f 1 | grep . || stat --format %y "$1")" +%s; }
ended() { stat --format %Y "$1"; }

for pod; do
  name=${pod%%=*}
  # shellcheck disable=SC2012,SC2086 # a pattern of plain names
  latest=$(ls -t ${pod#*=} 2>/dev/null | head -n 1)
  count=$(basename "$latest" .log)
  [ "$count" -gt 0 ] 2>/dev/null || continue
  former=${latest%/*}/$((count - 1)).log state=crashing
  [ -e "$former" ] || former=$latest
  run=$(($(ended "$former") - $(began "$former")))

  if pidof "$name" >/dev/null; then
    ! outlasts $((now - $(began "$latest"))) "$run" || state=stable
  else # the kubelet waits up to five minutes before the next start
    former=$latest
    [ "$run" -le $short ] && [ $((now - $(ended "$latest"))) -lt 360 ] || state=stable
  fi
  [ "$count" -gt 1 ] || state=stable
  echo "restarted $name $count $state $(tail -n 400 "$former" | cut -d ' ' -f 4- | last_words)"
done
