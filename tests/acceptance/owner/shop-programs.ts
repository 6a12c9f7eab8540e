// The owner's project on installed machines: PostgreSQL, and a web server that stores orders in it.

import { MOUNT_PATH } from '../../simulation/owner/applications.ts';
import type { ProjectPrograms } from '../../simulation/owner/project/project-files.ts';

export const WEB_PORT = 8000;
/** The last line of a response to a request that the database has answered. */
export const CONFIRMATION = 'confirmed';

const IMAGE = 'docker.io/library/postgres:15';
const PASSWORD = 'secret';

const cgiScript = (sql: string): string => `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
export PGPASSWORD=${PASSWORD} PGCONNECT_TIMEOUT=2 PATH=/usr/lib/postgresql/15/bin:/bin
psql -h db -U postgres -qAtc "create table if not exists orders (id bigint primary key); ${sql}" && echo ${CONFIRMATION}
`;

export const WEB_FILES: Readonly<Record<string, string>> = {
  'www/index.html': 'shop\n',
  'www/cgi-bin/order': cgiScript(
    'insert into orders values ($((QUERY_STRING))) on conflict do nothing',
  ),
  'www/cgi-bin/orders': cgiScript('select id from orders'),
  '.dockerignore': '*\n!www\n',
};

export const SHOP_PROGRAMS: ProjectPrograms = {
  db: {
    image: IMAGE,
    expose: [5432],
    environment: { POSTGRES_PASSWORD: PASSWORD, PGDATA: `${MOUNT_PATH}/pg`, PGUSER: 'postgres' },
  },
  crashingDb: { image: IMAGE, expose: [5432], command: ['false'] },
  web: {
    init: true,
    ports: [`${WEB_PORT}:${WEB_PORT}`],
    healthcheck: {
      test: ['CMD', 'wget', '-qO-', `http://127.0.0.1:${WEB_PORT}/`],
      start_period: '30s',
      start_interval: '2s',
    },
  },
  agent: { image: 'nginx' },
  dockerfile: (version, crashes) => `FROM ${IMAGE}
COPY www /www
ENV VERSION=${version}
STOPSIGNAL SIGTERM
CMD ${crashes ? 'exit 1' : `sleep 5; exec httpd -f -p ${WEB_PORT} -h /www`}
`,
};
