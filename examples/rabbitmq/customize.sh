#!/bin/sh
# The package has generated a cookie. Each cluster gets its own.
rm /var/lib/rabbitmq/.erlang.cookie
