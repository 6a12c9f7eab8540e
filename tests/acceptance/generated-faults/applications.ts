// Working applications for generated faults: a site, an API, a store or a database, and a worker. A seed picks the shape.

import { pick, type Random } from '../../../runtime/index.ts';
import { ingress, object } from '../faults/fault.ts';
import { lines, secret, serviceOf, variables } from '../faults/reported.ts';

export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly [field: string]: unknown };
  readonly [field: string]: unknown;
}

export const PATHS = ['/', '/cart/', '/checkout/'] as const;
/** A page says this when the worker has finished no job for a while. */
export const LATE = 'orders are late';

const IMAGES = { redis: 'redis:7', postgres: 'postgres:15' } as const;
export const STORE_PASSWORD = 'orange-teapot';

/** A CGI script that answers with what `work` prints, or with 500 if that fails. */
const page = (...work: readonly string[]): string =>
  lines(
    '#!/bin/sh',
    `work() { ${work.join('\n')}\n}`,
    'if body=$(work); then status="200 OK"; else status="500 Oops"; fi',
    'echo "$(date +%T) GET $REQUEST_URI ${status% *}" >&2',
    String.raw`printf 'Status: %s\r\n\r\n%s\n' "$status" "$body"`,
  );

const WEB = page(
  'case $LOCALE in en|de) ;; *) echo "no translations are installed for this language" >&2; return 1 ;; esac',
  'head -c "$BUFFER_BYTES" /dev/zero | tail -c "$BUFFER_BYTES" > /dev/null || return',
  'case $REQUEST_URI in /checkout/) [ "$CURRENCY" = EUR ] || { echo "cannot price the order" >&2; return 1; } ;; esac',
  'timeout 20 wget -qO- "$API_URL/?$API_TOKEN"',
);

const CHECK_TOKEN =
  '[ "$QUERY_STRING" = "$API_TOKEN" ] || { echo "rejected a caller" >&2; return 1; }';
const REDIS =
  '/usr/bin/redis-cli -e --no-auth-warning -h "$STORE_HOST" -p "$STORE_PORT" -a "$STORE_PASSWORD"';
const PSQL =
  'PGPASSWORD=$STORE_PASSWORD /usr/lib/postgresql/15/bin/psql -h "$STORE_HOST" -p "$STORE_PORT" -U postgres -qAtc';

/** The commands that read and write the time of the worker's last job, and the one of a Job that blocks the store. */
export const STORES = {
  redis: {
    port: 6379,
    read: `${REDIS} get last`,
    write: `${REDIS} set last "$(date +%s)" > /dev/null`,
    block: `while ${REDIS} client pause 20000; do sleep 1; done`,
    server: {
      command: [
        'sh',
        '-c',
        'exec /usr/bin/redis-server --requirepass "$STORE_PASSWORD" --maxmemory 20mb',
      ],
    },
  },
  postgres: {
    port: 5432,
    read: `${PSQL} 'select at from jobs'`,
    write: `${PSQL} "create table if not exists jobs as select 0 as at; update jobs set at = $(date +%s)" 2>&1 | grep -v NOTICE >&2; [ $? = 1 ]`,
    block: `${PSQL} 'begin; lock table jobs; select pg_sleep(3600)'`,
    server: {
      env: [
        {
          name: 'POSTGRES_PASSWORD',
          valueFrom: { secretKeyRef: { name: 'keys', key: 'STORE_PASSWORD' } },
        },
      ],
    },
  },
} as const;

export interface Application {
  readonly namespace: string;
  readonly store: keyof typeof STORES;
  readonly objects: readonly Manifest[];
}

export function podSpecOf(
  store: Application['store'],
  container: object,
  pod: object = {},
): object {
  const envFrom = [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'keys' } }];
  return {
    terminationGracePeriodSeconds: 1,
    containers: [{ name: 'main', image: IMAGES[store], envFrom, ...container }],
    ...pod,
  };
}

export function applicationOf(namespace: string, random: Random): Application {
  const store = random.integer(5) === 0 ? 'postgres' : 'redis';
  const { port, read, write, server } = STORES[store];
  const deployment = (name: string, replicas: number, container: object, pod?: object): object =>
    object('apps/v1', 'Deployment', name, {
      spec: {
        replicas,
        selector: { matchLabels: { app: name } },
        template: { metadata: { labels: { app: name } }, spec: podSpecOf(store, container, pod) },
      },
    });
  const program = (
    name: string,
    replicas: number,
    env: Readonly<Record<string, string>>,
  ): readonly object[] => [
    deployment(
      name,
      replicas,
      {
        command: ['httpd', '-f', '-p', '8080', '-h', '/app'],
        env: variables(env),
        resources: {
          requests: { cpu: '1m', memory: '1Mi' },
          limits: { cpu: '500m', memory: '128Mi' },
        },
        volumeMounts: [{ name: 'code', mountPath: '/app/cgi-bin' }],
        ...(random.integer(2) === 0 && {
          readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 2 },
        }),
      },
      { volumes: [{ name: 'code', configMap: { name: `${name}-code`, defaultMode: 0o755 } }] },
    ),
    serviceOf(name, 80, { ports: [{ port: 80, targetPort: 8080 }] }),
  ];
  const api = page(
    CHECK_TOKEN,
    'sleep "$DELAY"',
    `last=$(${read}) || return`,
    `[ $(($(date +%s) - \${last:-0})) -lt 12 ] && echo ok || echo ${LATE}`,
  );
  const worker = `while sleep "$INTERVAL"; do { ${write}; } && echo "job $((n += 1)) done"; done`;
  const policy = object('networking.k8s.io/v1', 'NetworkPolicy', 'store', {
    spec: {
      podSelector: { matchLabels: { app: 'store' } },
      ingress: [{ from: [{ podSelector: {} }], ports: [{ port }] }],
    },
  });
  const objects = [
    object('v1', 'ConfigMap', 'settings', {
      data: { LOCALE: 'en', STORE_HOST: 'store', STORE_PORT: String(port) },
    }),
    secret('keys', { API_TOKEN: 'lemon-lantern', STORE_PASSWORD }),
    object('v1', 'ConfigMap', 'web-code', { data: { 'index.cgi': WEB } }),
    object('v1', 'ConfigMap', 'api-code', { data: { 'index.cgi': api } }),
    deployment('store', 1, server),
    serviceOf('store', port),
    ...program('api', 1, { DELAY: '0' }),
    ...program('web', pick(random, [1, 1, 2, 3])!, {
      API_URL: 'http://api',
      CURRENCY: 'EUR',
      BUFFER_BYTES: '1000',
    }),
    deployment('worker', 1, { command: ['sh', '-c', worker], env: variables({ INTERVAL: '2' }) }),
    ingress(namespace),
    ...(random.integer(2) === 0 ? [policy] : []),
  ];
  return { namespace, store, objects: objects as readonly Manifest[] };
}
