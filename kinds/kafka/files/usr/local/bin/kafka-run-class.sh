#!/bin/sh
exec java -cp '/opt/kafka/libs/*' -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 --enable-native-access=ALL-UNNAMED \
  -Dlog4j2.configurationFile=/etc/kafka/log4j2.properties -Dlog.level=WARN "$@"
