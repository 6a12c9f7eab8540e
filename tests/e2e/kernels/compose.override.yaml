# Adapts the database of examples/compose/compose.yaml to the process driver: Debian's PostgreSQL replaces the image.

services:
  db:
    user: '${POSTGRES_UID:?}'
    entrypoint:
      - sh
      - -ec
      - |
        cd "$$SKEIN_ROOT/var/lib/postgresql/data"
        if [ ! -d db ]; then
          rm -rf new
          cp -a ${EMPTY_DATABASE:?} new
          sync -f new
          mv new db
          sync .
        fi
        # Its number may be that of another process on this machine.
        rm -f db/postmaster.pid
        # The stop signal of the image.
        trap 'kill -INT $$!' TERM
        ${POSTGRES_PROGRAMS:?}/postgres -D db -h "$$SKEIN_POD_IP" -p 5432 -k '' -c shared_buffers=16MB &
        wait $$! || wait $$!
    expose: ['5432']
    healthcheck:
      test: ${POSTGRES_PROGRAMS}/pg_isready -h "$$SKEIN_POD_IP"
    volumes:
      - { type: volume, source: db-data, target: /var/lib/postgresql/data, volume: { nocopy: true } }
    deploy:
      # That machine runs on the host's kernel, and cannot be switched off.
      placement: { constraints: [node.hostname != three] }

volumes:
  db-data:
    x-skein: { size: 256Mi }
