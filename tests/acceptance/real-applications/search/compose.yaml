name: search
services:
  meilisearch:
    image: ${REGISTRY}/meilisearch:1
    restart: always
    ports: ['7700:7700']
    stop_signal: SIGINT
    environment: { MEILI_NO_ANALYTICS: 'true' }
    volumes: ['./index:/meili_data']
    x-skein: { host: search.example.org }
