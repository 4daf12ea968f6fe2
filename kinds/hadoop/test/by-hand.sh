#!/bin/sh
# start ADDRESS... replaces the node's HDFS with a plain one that has one NameNode, and the same Java options, Kerberos,
# encryption and syncs. stop undoes that.
set -e
units='hadoop-watch hadoop-zookeeper hadoop-journalnode hadoop-datanode'
home=/data/by-hand

# shellcheck disable=SC2086 # it has several words
if [ "$1" = stop ]; then
  systemctl stop 'by-hand-*'
  rm -r $home
  exec systemctl start $units
else
  systemctl stop $units
fi

site() {
  {
    echo '<configuration>'
    sed 's|\([^=]*\)=\(.*\)|<property><name>\1</name><value>\2</value></property>|'
    echo '</configuration>'
  } >"$home/$1-site.xml"
}

install -d -o hdfs $home
cp /run/hadoop/hdfs/ssl-server.xml $home

site core <<SITE
fs.defaultFS=hdfs://$2:8020
hadoop.security.authentication=kerberos
hadoop.rpc.protection=privacy
SITE

site hdfs <<SITE
dfs.namenode.name.dir=$home/names
dfs.datanode.data.dir=$home/blocks
dfs.namenode.datanode.registration.ip-hostname-check=false
dfs.namenode.safemode.min.datanodes=3
dfs.namenode.safemode.extension=0
dfs.permissions.superusergroup=writers
dfs.datanode.synconclose=true
dfs.block.access.token.enable=true
dfs.http.policy=HTTPS_ONLY
dfs.data.transfer.protection=privacy
dfs.encrypt.data.transfer.cipher.suites=AES/CTR/NoPadding
dfs.namenode.kerberos.principal=hdfs/cluster@HADOOP
dfs.datanode.kerberos.principal=hdfs/cluster@HADOOP
dfs.namenode.keytab.file=/run/hadoop/hdfs.keytab
dfs.datanode.keytab.file=/run/hadoop/hdfs.keytab
dfs.web.authentication.kerberos.principal=*
dfs.web.authentication.kerberos.keytab=/run/hadoop/web.keytab
SITE

# start DAEMON CODE
start() {
  systemd-run --unit "by-hand-$1" --collect --uid hdfs --property EnvironmentFile=/run/hadoop/"$1".env \
    env HADOOP_CONF_DIR=$home sh -c "$2"
}

start datanode 'exec hdfs datanode'

if [ "$(jq --raw-output .address /etc/hadoop/node.json)" = "$2" ]; then
  [ -e /run/hadoop/namenode.env ] || cp /run/hadoop/journalnode.env /run/hadoop/namenode.env
  start namenode 'hdfs namenode -format -nonInteractive && exec hdfs namenode'
fi
