// Records everything that a peer reports about its node or programs on its machine, as lines that can be compared.
//
// Whole objects, tables and pages are recorded, so a new feature is covered without a change here. What may differ
// between two records of the same node is listed in VOLATILE.

import { readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { text } from 'node:stream/consumers';
import type { EventList } from 'kubernetes-types/core/v1.d.ts';
import { RUNTIME_ROOT } from '../../actors/peer/host/runtime-directory.ts';
import type { ApiList } from '../../cli/client/watch.ts';
import { isObject } from '../../runtime/index.ts';
import { keptBy } from '../containerd/machine-traces.ts';
import { run } from './cluster.ts';
import type { MachineZone } from './machine-zone.ts';

/** The address for a pool of load balancer addresses. */
export const POOL_ADDRESS = '10.90.0.200';

const COLLECTIONS = [
  '/api/v1/nodes',
  '/api/v1/pods',
  '/api/v1/services',
  '/api/v1/persistentvolumes',
  '/api/v1/persistentvolumeclaims',
  '/apis/discovery.k8s.io/v1/endpointslices',
  '/apis/networking.k8s.io/v1/ingresses',
  '/apis/resource.k8s.io/v1/resourceclaims',
  '/apis/storage.k8s.io/v1/csinodes',
  '/apis/skein.dev/v1/peers',
];

const KUBELET_PAGES = ['metrics', 'metrics/cadvisor', 'metrics/resource'];

/** Shell commands, by the name of their section. */
const KERNEL_TABLES = {
  route: 'ip route show table all',
  link: 'ip -o link',
  address: 'ip -o -4 address',
  neighbour: 'ip neigh show nud permanent; bridge fdb show | grep dst',
  wireguard:
    'for what in public-key listen-port allowed-ips endpoints; do wg show skein-wire $what; done',
  socket: "ss -Hlntu | awk '{ print $1, $5 }'",
};

/** Lines that change with time or load, or that count the writes to an object. */
const VOLATILE: readonly RegExp[] = [
  /\.metadata\.(resourceVersion|generation|managedFields)\b/,
  /\.lastHeartbeatTime = /,
  /^peers\/.*\.status\.(load\.|factsTime)/,
  /^finding (disk|slow writes|clocks|room):/,
  // Counters of requests begin with the first request of their kind.
  /^series .*"(apiserver|skein_ingress)_(request|response)/,
  // A probe cannot run while the engine is down.
  /^warning Unhealthy: \w+ probe errored/,
  // It fails over to another machine when its peer stops.
  new RegExp(`^(address|route) .*${POOL_ADDRESS}`),
  // The engine chooses a port for its streams at each start.
  /^socket tcp 127\.0\.0\.1:\d{5}$/,
];

/** One line for each value in `value`. Lists are sets. */
function linesOf(path: string, value: unknown): readonly string[] {
  if (Array.isArray(value)) {
    return value.flatMap((item: unknown) => {
      const key = isObject(item) ? (item['name'] ?? item['type']) : undefined;
      return linesOf(`${path}[${typeof key === 'string' ? key : ''}]`, item);
    });
  }
  if (!isObject(value)) return [`${path} = ${JSON.stringify(value)}`];
  return Object.entries(value).flatMap(([key, inner]) => linesOf(`${path}.${key}`, inner));
}

/** What a shell command prints on the machine of a peer. */
export async function printOn(zone: MachineZone, name: string, command: string): Promise<string> {
  const [program = '', ...words] = zone.machineOf(name).inside;
  const { code, out, err } = await run(program, [...words, 'sh', '-c', command]);
  if (code !== 0) throw new Error(`${command}: ${err}`);
  return out.trim();
}

type NftObject = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

/** One line for each chain, set and element, and for each rule with its position. */
async function nftablesOf(zone: MachineZone, name: string): Promise<readonly string[]> {
  const { nftables } = JSON.parse(await printOn(zone, name, 'nft -j -s list ruleset')) as {
    readonly nftables: readonly NftObject[];
  };
  const positions = new Map<unknown, number>();
  const lines: string[] = [];
  for (const [kind, { handle: _, elem = [], ...rest }] of nftables.flatMap((one) =>
    Object.entries(one),
  )) {
    const position = kind === 'rule' ? (positions.get(rest['chain']) ?? 0) + 1 : 0;
    positions.set(rest['chain'], position);
    lines.push(`nft ${kind} ${position} ${JSON.stringify(rest)}`);
    for (const one of elem as readonly unknown[]) {
      lines.push(`nft element ${String(rest['name'])} ${JSON.stringify(one)}`);
    }
  }
  return lines;
}

async function machineLines(zone: MachineZone, name: string): Promise<readonly string[]> {
  const { directory } = zone.machineOf(name);
  const { peer, role, fronts } = await zone.status(name);
  const owners = [`${directory}/`, `${zone.directoryOf(name)}/`, peer];
  const tables = await Promise.all(
    Object.entries(KERNEL_TABLES).map(async ([section, command]) =>
      (await printOn(zone, name, command)).split('\n').map((line) => `${section} ${line}`),
    ),
  );
  return [
    ...linesOf('status', { role, fronts }),
    ...linesOf(
      'proxy',
      JSON.parse(readFileSync(`${RUNTIME_ROOT}/${peer}/ingress/running.json`, 'utf8')),
    ),
    ...tables.flat(),
    ...(await nftablesOf(zone, name)),
    ...readFileSync('/proc/self/mountinfo', 'utf8')
      .split('\n')
      .filter((line) => owners.some((owner) => line.includes(owner)))
      .map((line) => `mount ${line}`),
    ...keptBy(directory, 'sandboxes').map((id) => `sandbox ${id}`),
    ...keptBy(directory, 'containers').map((id) => `container ${id}`),
  ];
}

/** The series of the kubelet's pages, without their values. */
async function pageLines(zone: MachineZone, name: string): Promise<readonly string[]> {
  const pages = await Promise.all(
    KUBELET_PAGES.map(async (page) => {
      const path = `/api/v1/nodes/${name}/proxy/${page}`;
      const body = await text(await zone.at(name).stream({ path, accept: '*/*' }));
      return [...body.matchAll(/^\w+(\{.*\})?/gm)].map(([series]) => `page /${page} ${series}`);
    }),
  );
  return pages.flat();
}

type Labels = Readonly<Record<string, string>>;

/** The stored series that have a sample from `sinceMs` or later. */
async function seriesLines(
  zone: MachineZone,
  name: string,
  sinceMs: number,
): Promise<readonly string[]> {
  const nowMs = Date.now();
  const query = new URLSearchParams({
    query: `last_over_time({node="${name}"}[${nowMs - sinceMs}ms])`,
    time: String(nowMs / 1_000),
  });
  const { data } = await zone.at(name).json<{ data: { result: readonly { metric: Labels }[] } }>({
    path: `/prometheus/api/v1/query?${String(query)}`,
  });
  // Test machines also see the mounts of tests that run beside this one. Their own are recorded with the machine.
  return data.result
    .filter(({ metric }) => metric['mountpoint']?.startsWith(`${tmpdir()}/`) !== true)
    .map(({ metric }) => `series ${JSON.stringify(metric)}`);
}

async function zoneLines(zone: MachineZone): Promise<readonly string[]> {
  const client = zone.at(zone.names[0]!);
  const lists = await Promise.all(COLLECTIONS.map((path) => client.json<ApiList>({ path })));
  const warnings = await client.json<EventList>({
    path: '/api/v1/events?fieldSelector=type%3DWarning',
  });
  const { status } = await client.json<{
    status: { findings: readonly { check: string; sentence: string }[] };
  }>({ path: '/apis/skein.dev/v1/diagnoses/all' });
  return [
    ...lists.flatMap(({ items }, index) =>
      items.flatMap((item) =>
        linesOf(`${COLLECTIONS[index]!.split('/').at(-1)}/${item.metadata?.name}`, item),
      ),
    ),
    ...warnings.items.map(({ reason, message }) => `warning ${reason}: ${message}`),
    ...status.findings.map(({ check, sentence }) => `finding ${check}: ${sentence}`),
  ];
}

/** The lines of the zone, and those of each peer after its name. Metric series count if sampled since `sinceMs`. */
export async function recordNodes(
  zone: MachineZone,
  sinceMs: number,
): Promise<ReadonlySet<string>> {
  const isStable = (line: string): boolean => !VOLATILE.some((pattern) => pattern.test(line));
  const ofPeer = async (name: string): Promise<readonly string[]> => {
    const parts = [
      machineLines(zone, name),
      pageLines(zone, name),
      seriesLines(zone, name, sinceMs),
    ];
    return (await Promise.all(parts))
      .flat()
      .filter(isStable)
      .map((line) => `${name} ${line}`);
  };
  const [ofZone, ...ofPeers] = await Promise.all([zoneLines(zone), ...zone.names.map(ofPeer)]);
  return new Set([...ofZone.filter(isStable), ...ofPeers.flat()]);
}

/** A Node and its pods are not ready while its peer is down. After a quick restart, the zone has not noticed. */
const HAS_RETURNED = /^nodes\/.*\[Ready\]\.reason = "PeerAlive"/;
const READINESS_HISTORY =
  /^nodes\/.*(\.lastTransitionTime|\[Ready\]\.(reason|message)) = |^pods\/.*\[Ready\]\.lastTransitionTime = /;

/** The lines that only one of two records has, as in a diff. */
export function differences(
  before: ReadonlySet<string>,
  after: ReadonlySet<string>,
): readonly string[] {
  const hasReturned = [...after].some((line) => HAS_RETURNED.test(line));
  const onlyIn = (one: ReadonlySet<string>, other: ReadonlySet<string>): readonly string[] =>
    [...one].filter((line) => !other.has(line) && !(hasReturned && READINESS_HISTORY.test(line)));
  return [
    ...onlyIn(before, after).map((line) => `- ${line}`),
    ...onlyIn(after, before).map((line) => `+ ${line}`),
  ];
}
