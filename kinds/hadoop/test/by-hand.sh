#!/bin/sh
# start ADDRESS... replaces the node's HDFS with a plain one that has the same daemons, Java options, Kerberos, encryption,
# copies and syncs. stop undoes that.
set -e
units='hadoop-watch hadoop-zookeeper hadoop-journalnode hadoop-datanode'
home=/data/by-hand
slot=$(cat /data/slot)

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
fs.defaultFS=hdfs://hadoop
hadoop.security.authentication=kerberos
hadoop.rpc.protection=privacy
SITE

site hdfs <<SITE
dfs.nameservices=hadoop
dfs.ha.namenodes.hadoop=1,2
dfs.ha.namenode.id=$slot
dfs.namenode.rpc-address.hadoop.1=server-1:8020
dfs.namenode.rpc-address.hadoop.2=server-2:8020
dfs.namenode.https-address.hadoop.1=server-1:9871
dfs.namenode.https-address.hadoop.2=server-2:9871
dfs.ha.automatic-failover.enabled=true
dfs.ha.fencing.methods=shell(true)
ha.zookeeper.quorum=server-1:2281,server-2:2281,server-3:2281
dfs.namenode.shared.edits.dir=qjournal://server-1:8485;server-2:8485;server-3:8485/hadoop
dfs.journalnode.edits.dir=$home/journal
dfs.journalnode.https-address=server-$slot:8481
dfs.namenode.name.dir=$home/names
dfs.namenode.replication.min=2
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
dfs.journalnode.kerberos.principal=hdfs/cluster@HADOOP
dfs.namenode.kerberos.internal.spnego.principal=*
dfs.journalnode.kerberos.internal.spnego.principal=*
dfs.journalnode.keytab.file=/run/hadoop/hdfs.keytab
dfs.namenode.keytab.file=/run/hadoop/hdfs.keytab
dfs.datanode.keytab.file=/run/hadoop/hdfs.keytab
dfs.web.authentication.kerberos.principal=*
dfs.web.authentication.kerberos.keytab=/run/hadoop/web.keytab
SITE

sed "s|^dataDir=.*|dataDir=$home|" /run/hadoop/zoo.cfg >$home/zoo.cfg
echo "$slot" >$home/myid

# start DAEMON CODE [SLOT/PORT...] runs the code once those ports of the servers are open.
start() {
  daemon=$1 code=$2
  shift 2

  for port; do
    address=$(jq --raw-output --arg slot "${port%/*}" '.[$slot]' /run/hadoop/servers.json)
    code="until : </dev/tcp/$address/${port#*/}; do sleep 1; done 2>/dev/null; $code"
  done

  systemd-run --unit "by-hand-$daemon" --collect --uid hdfs --property EnvironmentFile=/run/hadoop/"$daemon".env \
    env HADOOP_CONF_DIR=$home bash -c "$code"
}

start zookeeper "exec hadoop org.apache.zookeeper.server.quorum.QuorumPeerMain $home/zoo.cfg"
start journalnode 'exec hdfs journalnode'
start datanode 'exec hdfs datanode' 2/8019 # last, so that no daemon starts while a client writes

case $slot in
  1)
    start namenode 'hdfs namenode -format -nonInteractive && exec hdfs namenode' 1/8485 2/8485 3/8485
    start zkfc 'hdfs zkfc -formatZK -nonInteractive && exec hdfs zkfc' 1/8020
    ;;
  2)
    start namenode 'hdfs namenode -bootstrapStandby -nonInteractive && exec hdfs namenode' 1/8020
    start zkfc 'exec hdfs zkfc' 1/8019 2/8020
    ;;
esac
