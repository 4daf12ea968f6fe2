version: v3.10.8
suite: bookworm
packages: [rabbitmq-server=3.10.8, python3-pika] # pika is the client of test/
customize: customize.sh
