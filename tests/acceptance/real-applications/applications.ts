// Five real applications: the images of their Compose projects here, and how a client writes to each.

import assert from 'node:assert/strict';
import { eventually } from '../../until.ts';
import type { Write } from '../checked-writes.ts';
import { CURL, type Application, type RunInProject } from '../compose-real/application.ts';
import { MARIADB, POSTGRES } from '../compose-real/databases.ts';
import { GITEA } from '../compose-real/gitea.ts';
import type { ImageRecipe } from '../compose-real/images.ts';
import { WORDPRESS } from '../compose-real/wordpress.ts';

export interface RealApplication {
  readonly host: string;
  /** The recipe, its tag, and the tag in the Compose file. */
  readonly images: readonly (readonly [ImageRecipe, string, string])[];
  readonly setUp?: ((run: RunInProject) => Promise<unknown>) | undefined;
  readonly write: (run: RunInProject) => Write;
}

const debianWith = (packages: string): string =>
  `rm -r root; mmdebstrap --quiet --variant=essential --include=${packages} \\
    --dpkgopt=force-unsafe-io --dpkgopt='path-exclude=/usr/share/doc/*' bookworm root; rm -r root/dev/*`;

const DJANGO: ImageRecipe = {
  name: 'django',
  script: `${debianWith('gunicorn,python3-celery,python3-django,python3-psycopg2,python3-redis,python3-uvicorn,python3-websockets,redis-server,tzdata')}
    commit empty 3`,
};

const RABBITMQ: ImageRecipe = {
  name: 'rabbitmq',
  script: `${debianWith('rabbitmq-server')}
    echo '[rabbitmq_management].' > root/etc/rabbitmq/enabled_plugins
    printf '%s\\n' 'loopback_users = none' 'log.console = true' > root/etc/rabbitmq/rabbitmq.conf
    commit empty 3 --config.user=rabbitmq --config.cmd=/usr/lib/rabbitmq/bin/rabbitmq-server \\
      --config.env=LANG=C.UTF-8 --config.volume=/var/lib/rabbitmq \\
      --config.exposedports=5672/tcp --config.exposedports=15672/tcp`,
};

const MEILISEARCH: ImageRecipe = {
  name: 'meilisearch',
  script: `micromamba create -y -q --no-deps -p "$PWD/prefix" -c conda-forge meilisearch
    ${debianWith('libgcc-s1')}
    install prefix/bin/meilisearch root/usr/local/bin/; rm -r prefix
    commit empty 1 --config.cmd=meilisearch --config.env=MEILI_HTTP_ADDR=0.0.0.0:7700 \\
      --config.workingdir=/meili_data --config.exposedports=7700/tcp`,
};

const storing =
  ({ store }: Application): RealApplication['write'] =>
  (run) =>
  async (key) => {
    const content = { text: `text ${key}`, file: `file ${key}` };
    const read = await store(run, key, content);
    return async () => assert.deepEqual(await read(), content);
  };

/** For what the application finishes after its acknowledgement. */
const shows = (run: RunInProject, url: string, expected: string) => async (): Promise<void> =>
  void (await eventually(
    () => run(`curl -sS ${url}`),
    (text) => text === expected,
  ));

const RABBIT_API = `${CURL} -u guest:guest $URL/api`;

export const REAL_APPLICATIONS = {
  blog: {
    host: 'blog.example.org',
    images: [
      [WORDPRESS.image, 'new', '6'],
      [MARIADB, '10.11', '10.11'],
    ],
    setUp: WORDPRESS.setUp,
    write: storing(WORDPRESS),
  },
  forge: {
    host: 'git.example.org',
    images: [[GITEA.image, 'new', '1.25']],
    setUp: GITEA.setUp,
    write: storing(GITEA),
  },
  shop: {
    host: 'shop.example.org',
    images: [
      [DJANGO, '3', '3'],
      [POSTGRES, '15', '15'],
    ],
    write: (run) => async (key) => {
      await run(`${CURL} -d ${key} $URL/receipts/${key}`);
      return shows(run, `$URL/receipts/${key}`, `${key.length} ${key}`);
    },
  },
  broker: {
    host: 'broker.example.org',
    images: [[RABBITMQ, '3', '3']],
    setUp: (run) => run(`${RABBIT_API}/queues/%2f/orders -X PUT --json '{"durable": true}'`),
    write: (run) => async (payload) => {
      const message = {
        routing_key: 'orders',
        properties: { delivery_mode: 2 },
        payload,
        payload_encoding: 'string',
      };
      const published = await run(
        `${RABBIT_API}/exchanges/%2f/amq.default/publish --json '${JSON.stringify(message)}'`,
      );
      assert.equal(published, '{"routed":true}');
      const all = JSON.stringify({ count: 10_000, ackmode: 'ack_requeue_true', encoding: 'auto' });
      return async () =>
        assert.match(
          await run(`${RABBIT_API}/queues/%2f/orders/get --json '${all}'`),
          new RegExp(`"payload":"${payload}"`),
        );
    },
  },
  search: {
    host: 'search.example.org',
    images: [[MEILISEARCH, '1', '1']],
    write: (run) => async (id) => {
      await run(`${CURL} $URL/indexes/notes/documents --json '[{"id": "${id}"}]'`);
      return shows(run, `$URL/indexes/notes/documents/${id}`, `{"id":"${id}"}`);
    },
  },
} as const satisfies Readonly<Record<string, RealApplication>>;

export type RealName = keyof typeof REAL_APPLICATIONS;
