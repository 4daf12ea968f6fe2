version: v5.0.9
suite: trixie
packages: [libstdc++6, python3-cassandra, python3-wcwidth]
sources:
  - {name: cassandra, version: 5.0.9, maven: cassandra.lock, install: /opt/cassandra/lib}
  # Cassandra 5.0 needs Java 11 or 17, and Debian 13 has neither. Without a display, the runtime needs no other conda package.
  - {name: openjdk, conda: openjdk.lock, install: /opt/openjdk}
  - name: jolokia # lets scripts ask Cassandra with curl, where nodetool would start a JVM
    version: 2.7.0
    url: https://repo.maven.apache.org/maven2/org/jolokia/jolokia-agent-jvm/2.7.0/jolokia-agent-jvm-2.7.0-javaagent.jar
    sha256: fc0d2e17489edbb73b9414a0dedc0cedf7a31aedb80310920984a85b0ee4a25a
    install: /opt/cassandra/jolokia.jar
  - name: cqlsh
    version: 6.2.2
    url: https://files.pythonhosted.org/packages/38/9f/d02c40e81f6dd985d23571948d7115fe73d4b7eaaf6fb13c84a75f18fddb/cqlsh-6.2.2-py3-none-any.whl
    sha256: 959140b661e67a03d206f2d05ae6ceb91970ed9e1bf72407eed93cef11ebcaa1
    install: {cqlshlib: /usr/lib/python3/dist-packages/cqlshlib}
users: [cassandra]
directories: {/var/lib/cassandra: cassandra}
customize: customize.sh
