name: forge
services:
  server:
    image: ${REGISTRY}/gitea:1.25
    restart: always
    environment:
      GITEA__database__DB_TYPE: sqlite3
      GITEA__security__INSTALL_LOCK: 'true'
      GITEA__server__ROOT_URL: https://git.example.org/
      GITEA__server__START_SSH_SERVER: 'true'
      GITEA__server__SSH_LISTEN_PORT: 2222
    volumes: ['./data:/var/lib/gitea']
    ports: ['3000:3000', '222:2222']
    x-skein: { host: git.example.org }
