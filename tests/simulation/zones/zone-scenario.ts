// One seeded run of several zones: they federate, share a namespace, go through a storm, heal, and are checked.

import { call, type ApiCall } from '../api-client.ts';
import { createJudge, type Wrong } from '../verdict.ts';
import { raiseZones, type TiedZones } from '../federated-zones.ts';
import { startZoneClients } from './zone-clients.ts';
import { judgeNotes, unmetOf, watchRecovery, watchZones, type ZoneCheck } from './zone-judges.ts';
import { startZoneStorm } from './zone-storm.ts';
import type { LogLine } from '../../runtime/simulator/ring-logger.ts';

/** Virtual times, ms. */
const HEAL_MS = 600_000;
/** A zone that fell several times returns after an hour at most, and then a quarter a minute. */
const PATIENT_HEAL_MS = 2 * 3_600_000;
const QUIET_MS = 60_000;
const DEPLOYMENTS = ['one', 'two'];
const NAMES = ['aws', 'office', 'paris', 'rome', 'tokyo'];
/** What a simulated machine runs at most, less room for the rest. */
const COPIES_PER_PEER = 3;

export interface ZonesOptions {
  readonly seed: number;
  readonly zones: number;
  /** In all zones together. */
  readonly peers: number;
  readonly minutes: number;
}

export interface ZonesRun {
  readonly wrongs: readonly Wrong<ZoneCheck>[];
  readonly faults: Readonly<Record<string, number>>;
  readonly acknowledged: number;
  readonly refused: number;
  readonly healedMs: number | undefined;
  readonly lines: readonly LogLine[];
}

async function must(zones: TiedZones, asked: ApiCall): Promise<void> {
  const cluster = [...zones.zones.values()][0]!;
  let status = 0;
  void call(cluster, cluster.up()[0]!, asked).then((answer) => (status = answer.status));
  await zones.until(`${asked.path} is made`, () => status === 201, 30_000);
}

function deploymentOf(name: string, replicas: number): unknown {
  const labels = { app: name };
  const container = { name: 'main', image: 'none', command: ['simulate'] };
  return {
    metadata: { name },
    spec: {
      replicas,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
    },
  };
}

export async function runZones(options: ZonesOptions): Promise<ZonesRun> {
  const { seed, minutes } = options;
  const names = NAMES.slice(0, options.zones);
  // Each zone has one at least.
  const peers = Math.max(options.peers, names.length);
  const sizes = names.map((name, i): [string, number] => [
    name,
    Math.floor((peers + i) / names.length),
  ]);
  const zones = await raiseZones(seed, Object.fromEntries(sizes));
  const { simulation } = zones.world;
  const judge = createJudge<ZoneCheck>(simulation.nowMs);
  const random = simulation.random.fork('zones');
  const smallest = Math.min(...sizes.map(([, size]) => size));
  const copiesLimit = Math.max(2, Math.floor((smallest * COPIES_PER_PEER) / DEPLOYMENTS.length));

  await must(zones, {
    method: 'POST',
    path: '/api/v1/namespaces',
    body: { metadata: { name: 'shop' } },
  });
  await must(zones, {
    method: 'POST',
    path: '/apis/skein.dev/v1/namespaces/shop/placements',
    body: { metadata: { name: 'placement' }, spec: { prefer: 'even' } },
  });
  // As `skein spread` does: allows users of other zones to work here.
  await must(zones, {
    method: 'POST',
    path: '/apis/rbac.authorization.k8s.io/v1/namespaces/shop/rolebindings',
    body: {
      metadata: { name: 'zone-administrators' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'admin' },
      subjects: names.map((name) => ({
        kind: 'Group',
        apiGroup: 'rbac.authorization.k8s.io',
        name: `zone:${name}:system:masters`,
      })),
    },
  });
  const path = '/apis/apps/v1/namespaces/shop/deployments';
  for (const name of DEPLOYMENTS) {
    await must(zones, { method: 'POST', path, body: deploymentOf(name, copiesLimit) });
  }
  await zones.until('all run', () => unmetOf(zones, DEPLOYMENTS).length === 0, HEAL_MS);
  watchZones(zones, judge);

  const clients = startZoneClients(zones, random.fork('clients'), DEPLOYMENTS, copiesLimit);
  const storm = startZoneStorm(zones, random.fork('storm'));
  await zones.pass(minutes * 60_000);
  storm.end();
  const stopWatching = watchRecovery(zones, DEPLOYMENTS, judge);
  await zones.pass(30_000);
  clients.stop();
  // The last writes may still be on their way to the other zones.
  await zones.pass(2_000);

  const healedAtMs = simulation.nowMs();
  let left: readonly string[] = [];
  let checkAtMs = 0;
  const isHealed = await simulation.run({
    until: () => {
      if (simulation.nowMs() < checkAtMs) return false;
      checkAtMs = simulation.nowMs() + 1_000;
      left = unmetOf(zones, DEPLOYMENTS);
      return left.length === 0;
    },
    limitMs: PATIENT_HEAL_MS,
  });
  for (const what of isHealed ? [] : left) judge.say('not healed', what);
  const healedMs = isHealed ? simulation.nowMs() - healedAtMs : undefined;
  judgeNotes(zones, clients.kept(), judge);
  if (isHealed) {
    await zones.pass(HEAL_MS);
    const views = [...zones.zones].map(([name, zone]) => ({
      name,
      view: zone.up()[0]!.life.peer.store.view,
      before: zone.up()[0]!.life.peer.store.view.revision(),
    }));
    await zones.pass(QUIET_MS);
    for (const { name, view, before } of views) {
      if (view.revision() === before) continue;
      const { kvs } = view.range('/', '0');
      const keys = kvs.filter(({ modRevision }) => modRevision > before).map(({ key }) => key);
      judge.say('noise', `idle ${name} wrote ${view.revision() - before}: ${keys.join(', ')}`);
    }
  }
  stopWatching();
  for (const [zone, { failures }] of zones.zones) {
    for (const { peer, path: part, error } of failures) {
      judge.say('failure', `${peer} of ${zone}: ${part}: ${error.message}`);
    }
  }
  const { acknowledged, refused } = clients.counts();
  return {
    wrongs: judge.wrongs(),
    faults: storm.counts(),
    acknowledged,
    refused,
    healedMs,
    lines: [...zones.zones.values()]
      .flatMap(({ log }) => log.lines())
      .sort((a, b) => a.wallMs - b.wallMs),
  };
}
