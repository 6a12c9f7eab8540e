name: shop

services:
  web:
    build: web
    init: true
    environment:
      DATABASE_URL: postgres://postgres:${DB_PASSWORD:?}@db/postgres
      REDIS_URL: redis://cache
    ports: ['8000:8000']
    volumes: ['uploads:/uploads']
    depends_on:
      migrate: { condition: service_completed_successfully }
    deploy: { replicas: 2 }
    x-skein: { host: shop.example.org }

  worker:
    build: web
    init: true
    command: python3 /worker.py
    environment:
      DATABASE_URL: postgres://postgres:${DB_PASSWORD:?}@db/postgres
    volumes: ['uploads:/uploads']
    depends_on:
      migrate: { condition: service_completed_successfully }

  migrate:
    image: postgres:15
    command: psql -h db -U postgres -v ON_ERROR_STOP=1 -f /schema.sql
    environment: { PGPASSWORD: '${DB_PASSWORD:?}' }
    volumes: ['./schema.sql:/schema.sql:ro']
    depends_on:
      db: { condition: service_healthy }

  db:
    image: postgres:15
    environment: { POSTGRES_PASSWORD: '${DB_PASSWORD:?}' }
    volumes: ['db-data:/var/lib/postgresql/data']
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 5s, start_period: 1m }

  cache:
    image: redis:7

volumes:
  db-data:
  uploads:
