// A shop on three installed machines: PostgreSQL on a local volume, a web tier, and a customer who orders all the time.

import type { Pod, PodList } from 'kubernetes-types/core/v1.d.ts';
import { isPodActive, isPodReady } from '../../../actors/kinds/pod/pod-status.ts';
import type { Site } from '../../acceptance/site.ts';
import { eventually } from '../../until.ts';

export const MACHINES = ['m1', 'm2', 'm3'] as const;
const NODE_PORT = 30_080;
const ID = /^[0-9a-f-]{36}$/gm;

/** Answers each request with the id of a new row, once PostgreSQL has acknowledged it. */
const WEB_SERVER = `mkdir -p /tmp/www/cgi-bin
sql="psql -h db -U postgres -qAtc"
printf '#!/bin/sh\\necho; %s "insert into orders default values returning id"\\n' "$sql" > /tmp/www/cgi-bin/order
chmod +x /tmp/www/cgi-bin/order
until $sql 'create table if not exists orders (id uuid default gen_random_uuid())'; do sleep 1; done
exec httpd -f -h /tmp/www`;

export function workload(kind: string, app: string, container: object, more: object = {}): object {
  const env = ['POSTGRES_PASSWORD', 'PGPASSWORD'].map((name) => ({ name, value: 'torture' }));
  const containers = [{ name: app, image: 'postgres:15', env, ...container }];
  const template = { metadata: { labels: { app } }, spec: { containers } };
  const spec = { selector: { matchLabels: { app } }, template, ...more };
  return { apiVersion: 'apps/v1', kind, metadata: { name: app }, spec };
}

const service = (app: string, spec: object): object => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: app },
  spec: { selector: { app }, ...spec },
});

const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

const OBJECTS: readonly object[] = [
  service('db', { ports: [{ port: 5432 }] }),
  service('web', { type: 'NodePort', ports: [{ port: 80, nodePort: NODE_PORT }] }),
  workload(
    'StatefulSet',
    'db',
    { volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql/data' }] },
    { serviceName: 'db', volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }] },
  ),
  workload(
    'Deployment',
    'web',
    {
      command: ['sh', '-c', WEB_SERVER],
      readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2 },
    },
    { replicas: 3 },
  ),
  // A single writer that can move.
  workload(
    'StatefulSet',
    'worker',
    { command: ['sh', '-c', 'trap exit INT; sleep 1000000 & wait'] },
    { serviceName: 'worker' },
  ),
];

export interface Shop {
  /** Waits until the five pods are ready and no other is active, as this machine sees it. */
  readonly settled: (asked?: string) => Promise<readonly Pod[]>;
  /** Waits until a further order is acknowledged. */
  readonly serves: () => Promise<void>;
  /** Stops the customer, and compares the acknowledged orders with the table. */
  readonly audit: () => Promise<Audit>;
}

export interface Audit {
  readonly requests: number;
  readonly acknowledged: number;
  readonly lost: readonly string[];
}

export async function installCluster(site: Site): Promise<void> {
  const install = 'tar -xzf skein-*.tar.gz --strip-components=1; ./skein install';
  await site.machine('m1').run(install);
  const [token] = (
    await site
      .machine('m1')
      .run(`skein token create --admin --uses ${MACHINES.length - 1} 2>/dev/null`)
  ).split('\n');
  await Promise.all(
    MACHINES.slice(1).map((name) =>
      site.machine(name).run(`${install} 192.0.2.11 --token ${token}`),
    ),
  );
  await eventually(
    () => site.machine('m1').tryRun('skein peers'),
    ({ output }) => output.match(/leader|voter/g)?.length === MACHINES.length,
  );
}

export async function openShop(site: Site): Promise<Shop> {
  await installCluster(site);
  const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: OBJECTS });
  await site.machine('m1').run(`skein apply -f - <<'EOF'\n${list}\nEOF`);
  const pods = async (asked: string): Promise<readonly Pod[]> => {
    const { code, output } = await site.machine(asked).tryRun('skein get pods -o json 2>/dev/null');
    return code === 0 ? (JSON.parse(output) as PodList).items.filter(isPodActive) : [];
  };
  const settled: Shop['settled'] = (asked = 'm1') =>
    eventually(
      () => pods(asked),
      (all) => all.length === 5 && all.every(isPodReady),
    );
  await settled();
  const customer = site.onLaptop(`touch orders requests; : > ordering
    while [ -e ordering ]; do for host in 11 12 13; do
      curl -s -m 2 http://192.0.2.$host:${NODE_PORT}/cgi-bin/order >> orders || true
      echo >> orders; echo >> requests; sleep 0.2
    done; done`);
  const orders = async (): Promise<readonly string[]> =>
    (await site.onLaptop('cat orders')).output.match(ID) ?? [];
  return {
    settled,
    serves: async () => {
      const { length } = await orders();
      await eventually(orders, (now) => now.length > length);
    },
    audit: async () => {
      const requests = Number((await site.onLaptop('rm ordering; wc -l < requests')).output);
      await customer;
      const query = `skein exec db-0 -- psql -U postgres -Atc 'select id from orders'`;
      const stored = new Set((await site.machine('m1').run(query)).match(ID));
      const acknowledged = await orders();
      const lost = acknowledged.filter((id) => !stored.has(id));
      return { requests, acknowledged: acknowledged.length, lost };
    },
  };
}

/** Changes when a pod is replaced or one of its containers restarts. */
export const instancesOf = (pods: readonly Pod[], app: string): readonly string[] =>
  pods
    .filter(({ metadata }) => metadata?.labels?.['app'] === app)
    .map(
      ({ metadata, status }) => `${metadata?.name} ${status?.containerStatuses?.[0]?.containerID}`,
    )
    .sort();

export const machineOf = (pods: readonly Pod[], name: string): string =>
  pods.find(({ metadata }) => metadata?.name === name)!.spec!.nodeName!;
