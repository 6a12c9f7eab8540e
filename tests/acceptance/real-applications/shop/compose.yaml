name: shop
x-django: &django
  build: { context: app, args: [REGISTRY] }
  environment: { DB_PASSWORD: '${DB_PASSWORD:?}' }
  volumes: ['media:/media']
services:
  web:
    <<: *django
    restart: unless-stopped
    command: gunicorn server:application -k uvicorn.workers.UvicornWorker -b :8000
    expose: [8000]
    deploy: { replicas: 2 }
    depends_on:
      migrate: { condition: service_completed_successfully }
      queue: { condition: service_started }
    x-skein: { host: shop.example.org }
  worker:
    <<: *django
    restart: unless-stopped
    command: python3 -m celery -A store.tasks worker -c 1
    depends_on:
      migrate: { condition: service_completed_successfully }
      queue: { condition: service_started }
  migrate:
    <<: *django
    command: python3 -m django migrate --run-syncdb
    depends_on:
      db: { condition: service_healthy }
  db:
    image: ${REGISTRY}/postgres:15
    restart: unless-stopped
    environment: { POSTGRES_USER: shop, POSTGRES_DB: shop, POSTGRES_PASSWORD: '${DB_PASSWORD:?}' }
    volumes: ['db:/var/lib/postgresql/data']
    healthcheck: { test: pg_isready -h 127.0.0.1 -U shop, interval: 5s, start_period: 3m }
  queue:
    image: ${REGISTRY}/django:3
    restart: unless-stopped
    command: redis-server --appendonly yes --appendfsync always --dir /data --protected-mode no
    volumes: ['queue:/data']
jobs:
  count:
    <<: *django
    command: [sh, -c, 'ls /media | wc -l']
    triggers: { schedule: ['* * * * *'] }
volumes:
  db:
  media:
  queue:
