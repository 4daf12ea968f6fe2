<?xml version="1.0"?>
<configuration>
  <!-- The ResourceManager runs on the node that has the cluster's address. -->
  <property><name>yarn.resourcemanager.hostname</name><value>{{.Cluster.Endpoint}}</value></property>
  <property><name>yarn.resourcemanager.connect.retry-interval.ms</name><value>3000</value></property>
  <property><name>yarn.resourcemanager.principal</name><value>yarn/cluster@HADOOP</value></property>
  <property><name>yarn.nodemanager.principal</name><value>yarn/cluster@HADOOP</value></property>
  <property><name>yarn.http.policy</name><value>HTTPS_ONLY</value></property>

  <property><name>yarn.application.classpath</name><value>/etc/hadoop/conf,/opt/hadoop/jars/*</value></property>
  <property><name>yarn.log-aggregation-enable</name><value>true</value></property>
  <property><name>yarn.nodemanager.remote-app-log-dir</name><value>/system/logs</value></property>
</configuration>
