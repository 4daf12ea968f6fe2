version: v4.4.0
suite: trixie
packages: [kcat, openjdk-25-jre-headless, python3-crc32c, zstd]
sources:
  - {name: kafka, version: 4.4.0, maven: kafka.lock, install: /opt/kafka/libs}
  - name: kafka-python # lets scripts ask Kafka without starting a JVM
    version: 3.0.13
    url: https://files.pythonhosted.org/packages/3d/0a/b265b1243161b9777ea2fc28822f6f29a958299f9e19f6494098a0d02c5b/kafka_python-3.0.13-py3-none-any.whl
    sha256: a415f1d0bf3c890aef37de6d6f7aa5f1f2d41aad320e8f8ce97b284c6a287b9d
    install: {kafka: /usr/lib/python3/dist-packages/kafka}
users: [kafka]
customize: customize.sh
