version: v4.0.5
suite: trixie
packages: [rabbitmq-server=4.0.5, python3-pika] # pika is the client of test/
customize: customize.sh
