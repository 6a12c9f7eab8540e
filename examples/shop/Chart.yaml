apiVersion: v2
name: shop
description: A web tier with PostgreSQL, for the tutorial of three zones.
version: 1.0.0
