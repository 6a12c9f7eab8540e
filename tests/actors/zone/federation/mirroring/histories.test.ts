// Whatever happens to links, logs, the duty and the home zone, every zone eventually mirrors the home zone's objects.

import assert from 'node:assert/strict';
import type { KindName, KubernetesObject } from '../../../../../actors/kinds/kinds.ts';
import { storeKey } from '../../../../../actors/objects/store/object-keys.ts';
import { originOf } from '../../../../../actors/objects/federation/mirror-origins.ts';
import { dutyKey } from '../../../../../actors/zone/duties/duty.ts';
import { createSeededRandom, pick, SkeinError } from '../../../../../runtime/index.ts';
import { createTiedClusters, SHOP, type TiedCluster } from './federated-clusters.ts';

const KINDS = ['ConfigMap', 'Secret', 'Service', 'Deployment'] as const;
type Kind = (typeof KINDS)[number];
const NAMES = ['a', 'b', 'c'];
const ZONES = ['paris', 'office', 'aws'];

/** An object that says `value` where its kind can. */
function saying(kind: Kind, value: number): object {
  const labels = { app: 'web' };
  const metadata = { labels: { value: String(value) } };
  const containers = [{ name: 'main', image: `web:${value}` }];
  switch (kind) {
    case 'Service':
      return { metadata, spec: { selector: labels, ports: [{ port: 1 + value }] } };
    case 'Deployment':
      return {
        metadata,
        spec: {
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { containers } },
        },
      };
    default:
      return { metadata, data: { value: 'MQ==' } };
  }
}

/** What must be the same everywhere. */
function shown(cluster: TiedCluster): readonly unknown[] {
  return KINDS.flatMap((kind) =>
    (cluster.objects.view.list(kind as KindName, SHOP) as readonly KubernetesObject[])
      .filter(({ metadata }) => metadata?.name !== 'kube-root-ca.crt')
      .map(({ metadata }) => [
        kind,
        metadata?.name,
        metadata?.uid,
        metadata?.generation,
        metadata?.labels,
      ]),
  );
}

async function live(seed: number): Promise<void> {
  const random = createSeededRandom(seed);
  const zones = await createTiedClusters(seed, ZONES);
  let home = 'paris';
  const others = (): readonly string[] => ZONES.filter((name) => name !== home);
  const follower = (): string => pick(random, others())!;
  await zones.at(home).create('Namespace', SHOP);
  zones.share();

  const write = async (value: number): Promise<void> => {
    const { get, create, change, remove } = zones.at(home);
    const kind = pick(random, KINDS)!;
    const name = pick(random, NAMES)!;
    if (get(kind, name) === undefined) await create(kind, name, saying(kind, value));
    else if (random.integer(3) > 0) await change(kind, name, saying(kind, value));
    else {
      await remove(kind, name);
      if (random.integer(2) === 0) await create(kind, name, saying(kind, value));
    }
  };

  /** Every zone has what the home has, in the newest version. */
  const settle = async (): Promise<void> => {
    const wanted = zones.at(home);
    for (const name of others()) zones.ties.heal(home, name);
    for (const name of others()) {
      const there = zones.at(name);
      const isSame = (): boolean => JSON.stringify(shown(there)) === JSON.stringify(shown(wanted));
      await zones.until(`${name} has all of it`, isSame, 90_000).catch(() => undefined);
      assert.deepEqual(shown(there), shown(wanted), `seed ${seed}: ${name} follows ${home}`);
      const isNewest = (): boolean =>
        KINDS.every((kind) =>
          (wanted.objects.view.list(kind as KindName, SHOP) as readonly KubernetesObject[]).every(
            ({ metadata }) => {
              const key = storeKey({ kind, namespace: SHOP, name: metadata?.name ?? '' });
              return String(originOf(there.zone.memory.view, key)) === metadata?.resourceVersion;
            },
          ),
        );
      await zones.until(`${name} knows the newest versions`, isNewest);
    }
  };

  const faults: readonly (() => void | Promise<void>)[] = [
    () => zones.ties.cut(home, follower()),
    () => zones.ties.heal(home, follower()),
    () => {
      const { memory } = zones.at(home).zone;
      memory.compact(memory.view.revision());
    },
    () => {
      // The outcome of the next write is unknown to its writer.
      const late = new SkeinError('timeout', 'the leader has changed');
      zones.at(follower()).zone.memory.failNext(late, random.integer(2) === 0);
    },
    () => {
      // Whoever holds the duty loses it, wherever it is.
      const success = [{ type: 'delete', key: dutyKey('following') }] as const;
      zones.at(follower()).zone.memory.apply({ compare: [], success });
    },
    async () => {
      await settle();
      home = follower();
      zones.share({ home });
    },
  ];
  for (let step = 0; step < 60; step++) {
    await write(step);
    if (random.integer(3) === 0) await pick(random, faults)!();
    await zones.run(random.integer(8) * 40);
  }
  await settle();
}

describe('a history of a spread namespace', () => {
  for (const seed of [1, 2, 3, 4, 5]) {
    it(`ends the same in every zone (seed ${seed})`, () => live(seed));
  }
});
