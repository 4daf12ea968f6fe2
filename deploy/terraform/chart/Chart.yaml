apiVersion: v2
name: shop
version: 1.0.0
description: A web server that is ready while it reaches its database. Its image is in every node.
