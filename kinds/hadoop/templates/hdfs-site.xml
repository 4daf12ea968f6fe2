<?xml version="1.0"?>
<configuration>
  <!-- The cluster's address follows the active NameNode. Clients retry after a failover only if they know two. -->
  <property><name>dfs.nameservices</name><value>hadoop</value></property>
  <property><name>dfs.ha.namenodes.hadoop</name><value>first,again</value></property>
  <property><name>dfs.namenode.rpc-address.hadoop.first</name><value>{{.Cluster.Endpoint}}:8020</value></property>
  <property><name>dfs.namenode.rpc-address.hadoop.again</name><value>{{.Cluster.Endpoint}}:8020</value></property>
  <property><name>dfs.client.failover.proxy.provider.hadoop</name><value>org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider</value></property>
  <property><name>dfs.client.failover.max.attempts</name><value>60</value></property>
  <property><name>dfs.client.failover.sleep.max.millis</name><value>3000</value></property>

  <property><name>dfs.namenode.kerberos.principal</name><value>hdfs/cluster@HADOOP</value></property>
  <property><name>dfs.datanode.kerberos.principal</name><value>hdfs/cluster@HADOOP</value></property>
  <property><name>dfs.data.transfer.protection</name><value>privacy</value></property>
  <property><name>dfs.encrypt.data.transfer.cipher.suites</name><value>AES/CTR/NoPadding</value></property>

  <!-- A write continues with two copies if there is no third node, and never with one. -->
  <property><name>dfs.client.block.write.replace-datanode-on-failure.min-replication</name><value>2</value></property>
  <property><name>dfs.client.block.write.locateFollowingBlock.retries</name><value>8</value></property>
  <property><name>dfs.client.write.exclude.nodes.cache.expiry.interval.millis</name><value>20000</value></property>

  <!-- If all nodes of a write have restarted, nobody can read its file until the NameNode has closed it. -->
  <property><name>dfs.client.write.recover.lease.on.close.exception</name><value>true</value></property>
</configuration>
