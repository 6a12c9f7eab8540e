name: broker
services:
  rabbitmq:
    image: ${REGISTRY}/rabbitmq:3
    restart: always
    ulimits: { nofile: 4096 }
    volumes: ['data:/var/lib/rabbitmq']
    x-skein: { host: broker.example.org, port: 15672 }
volumes:
  data:
