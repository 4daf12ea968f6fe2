"""With KEY VALUE, publishes a message to a quorum queue. With KEY, prints its value and leaves it there."""
import ssl
import sys
from os import environ

import pika

tls = ssl.create_default_context(cafile=environ["RABBITMQ_CA"])
tls.load_cert_chain(environ["RABBITMQ_CERT"], environ["RABBITMQ_KEY"])
server = pika.URLParameters(environ["RABBITMQ_URL"])
server.ssl_options = pika.SSLOptions(tls, server.host)
server.credentials = pika.credentials.ExternalCredentials()

with pika.BlockingConnection(server) as connection:
    channel = connection.channel()
    channel.queue_declare("test", durable=True, arguments={"x-queue-type": "quorum"})
    if len(sys.argv) == 3:
        channel.confirm_delivery()
        channel.basic_publish("", "test", sys.argv[2], pika.BasicProperties(message_id=sys.argv[1]), mandatory=True)
        sys.exit()
    for _, message, value in channel.consume("test", inactivity_timeout=5):
        if message is None:
            sys.exit("no message has this key")
        if message.message_id == sys.argv[1]:
            print(value.decode())
            break
