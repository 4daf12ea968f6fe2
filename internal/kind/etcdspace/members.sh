# shellcheck shell=sh
# These functions precede both observe.sh and remedy.sh.

# members prints a line for each voting member that answers, with the leader last:
#   URL SIZE IN-USE QUOTA REVISION ALARM
# and the line "down" for each other member. It fails if the local member does not answer.
# Numbers pass through awk as text, because some awks cannot print more than 31 bits.
members() {
  list=$(etcdctl --endpoints "$PLEIAD_ENDPOINT" --command-timeout 5s member list --consistency s) || return
  urls=$(echo "$list" | awk -F ', ' '$5 != "" && $6 != "true" { sub(/,.*/, "", $5); printf "%s%s", sep, $5; sep = "," }')
  etcdctl --endpoints "$urls" --command-timeout 3s endpoint status --write-out fields 2>/dev/null |
    awk -v expected="$(echo "$list" | wc -l)" '
      { gsub(/"/, ""); field[$1] = $3 }
      $1 == "Errors" { alarm = /CORRUPT/ ? "CORRUPT" : /NOSPACE/ ? "NOSPACE" : "none" }
      $1 == "Endpoint" {
        quota = field["DBSizeQuota"] > 0 ? field["DBSizeQuota"] : "2147483648" # 0 means the default
        line = $3 " " field["DBSize"] " " field["DBSizeInUse"] " " quota " " field["Revision"] " " alarm
        if (field["MemberID"] "" == field["Leader"] "") leader = line; else print line
        answered++
      }
      END {
        if (!answered) { print "no member of etcd reports its status" > "/dev/stderr"; exit 1 }
        if (leader != "") print leader
        for (; answered < expected; answered++) print "down"
      }'
}

# survey sets answering to the lines of the members that answer, and down to the number of the others.
# It sets size and quota to those of the fullest member, alarm to the worst alarm, and disk_used and
# disk_free to the bytes on the local member's disk.
# shellcheck disable=SC2034 # the scripts that follow read them
survey() {
  all=$(members) || return
  answering=$(echo "$all" | grep -vx down)
  down=$(echo "$all" | grep -cx down)
  read -r _ size _ quota _ <<END
$(echo "$answering" | awk '$2 / $4 >= most { most = $2 / $4; line = $0 } END { print line }')
END
  case $answering in
    *CORRUPT*) alarm=CORRUPT ;;
    *NOSPACE*) alarm=NOSPACE ;;
    *) alarm=none ;;
  esac
  disk=$(df -Pk "$PLEIAD_DATA") || return
  disk_used=$(($(echo "$disk" | awk 'NR == 2 { print $3 }') * 1024))
  disk_free=$(($(echo "$disk" | awk 'NR == 2 { print $4 }') * 1024))
}
