<?xml version="1.0"?>
<configuration>
  <property><name>mapreduce.framework.name</name><value>yarn</value></property>
  <property><name>mapreduce.application.classpath</name><value>/opt/hadoop/jars/*</value></property>
  <property><name>mapreduce.client.submit.file.replication</name><value>3</value></property>
  <property><name>mapreduce.shuffle.ssl.enabled</name><value>true</value></property>
  <property><name>yarn.app.mapreduce.am.staging-dir</name><value>/user</value></property>
  <property><name>yarn.app.mapreduce.am.job.client.port-range</name><value>41000-41199</value></property>

  <property><name>mapreduce.jobhistory.address</name><value>{{.Cluster.Endpoint}}:10020</value></property>
  <property><name>mapreduce.jobhistory.webapp.https.address</name><value>{{.Cluster.Endpoint}}:19890</value></property>
  <property><name>mapreduce.jobhistory.http.policy</name><value>HTTPS_ONLY</value></property>
  <property><name>mapreduce.jobhistory.principal</name><value>yarn/cluster@HADOOP</value></property>
  <property><name>mapreduce.jobhistory.intermediate-done-dir</name><value>/system/history/new</value></property>
</configuration>
