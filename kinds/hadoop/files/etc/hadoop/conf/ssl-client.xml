<?xml version="1.0"?>
<configuration>
  <!-- The password protects nothing, because the store has only certificates. -->
  <property><name>ssl.client.truststore.location</name><value>/run/hadoop/truststore.p12</value></property>
  <property><name>ssl.client.truststore.password</name><value>changeit</value></property>
</configuration>
