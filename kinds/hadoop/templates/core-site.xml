<?xml version="1.0"?>
<configuration>
  <property><name>fs.defaultFS</name><value>hdfs://hadoop</value></property>
  <property><name>hadoop.security.authentication</name><value>kerberos</value></property>
  <property><name>hadoop.rpc.protection</name><value>privacy</value></property>

  <!-- A client soon notices that the cluster's address has moved to another node. -->
  <property><name>ipc.client.connect.timeout</name><value>5000</value></property>
  <property><name>ipc.ping.interval</name><value>10000</value></property>
</configuration>
