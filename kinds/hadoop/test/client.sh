#!/bin/sh
# web PATH QUERY [OPTION...] sends a request to WebHDFS. That takes far less time than a start of Java.
web() {
  web_url="$WEBHDFS_URL$(echo "$1" | sed 's/ /%20/g')?$2" && shift 2
  curl --silent --show-error --fail-with-body --max-time 40 --negotiate --user : --cacert "$HADOOP_CONF_DIR/ca.pem" --location "$@" "$web_url"
}

# run_java FILE [ARGUMENT...] runs one of the programs in this folder with Hadoop's own client.
run_java() {
  # shellcheck disable=SC2086 # it has several words
  java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 $HADOOP_OPTS -cp "$(hadoop classpath)" "$@"
}
