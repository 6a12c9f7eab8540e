name: blog
services:
  wordpress:
    image: ${REGISTRY}/wordpress:6
    restart: always
    user: www-data
    ports: ['8080:80']
    environment:
      WORDPRESS_DB_HOST: db
      WORDPRESS_DB_USER: blog
      WORDPRESS_DB_PASSWORD: ${WORDPRESS_PASSWORD:-$DB_PASSWORD}
      WORDPRESS_DB_NAME: blog
    volumes: ['content:/var/www/html/wp-content']
    depends_on:
      db: { condition: service_healthy }
    x-skein: { host: blog.example.org }
  db:
    image: ${REGISTRY}/mariadb:10.11
    restart: always
    environment:
      MARIADB_DATABASE: blog
      MARIADB_USER: blog
      MARIADB_PASSWORD: ${DB_PASSWORD:?}
    volumes: ['db:/var/lib/mysql']
    healthcheck:
      test: [CMD, mariadb-admin, ping, -h, 127.0.0.1, --silent]
      interval: 5s
      start_period: 3m
volumes:
  content:
  db:
