"""With KEY VALUE, publishes a message to a quorum queue. With KEY, prints its last value and leaves it there."""
import ssl
import sys
import time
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
        properties = pika.BasicProperties(message_id=sys.argv[1], timestamp=int(time.time()))
        channel.basic_publish("", "test", sys.argv[2], properties, mandatory=True)
        sys.exit()
    messages = iter(lambda: channel.basic_get("test"), (None, None, None))
    values = [(message.timestamp, value) for _, message, value in messages if message.message_id == sys.argv[1]]
    if not values:
        sys.exit("no message has this key")
    print(max(values)[1].decode())
