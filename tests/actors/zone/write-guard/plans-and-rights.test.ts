// The write guard accepts everything that controllers plan: a zone with every duty, where users keep, orphan and delete
// objects of all kinds.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { markDeleted, type PropagationPolicy } from '../../../../actors/api/writes/deletion.ts';
import { kindDefinition, kindNames } from '../../../../actors/kinds/kind-table.ts';
import type { KindName, KubernetesObject } from '../../../../actors/kinds/kinds.ts';
import { finalizersOf } from '../../../../actors/objects/finalizers.ts';
import { createSeededRandom, pick } from '../../../../runtime/index.ts';
import { stored, triedKinds } from '../../kinds/manifests.ts';
import { testDeployment, testService } from '../replication/cluster.ts';
import { createStorageCluster, testClaim } from '../storage/storage-cluster.ts';
import type { StorageCluster } from '../storage/storage-cluster.ts';
import type { TestObject } from '../../../stored-objects.ts';

const KEEPER = 'example.com/backup';
const POLICIES: readonly (PropagationPolicy | undefined)[] = [
  undefined,
  'Background',
  'Foreground',
  'Orphan',
];

const namespaced = (kind: KindName): boolean => kindDefinition(kind).names.namespaced;

/** All that users have in the namespace, kind by kind. */
const contentOf = ({ eye }: StorageCluster): readonly TestObject[] =>
  kindNames
    .filter((kind) => namespaced(kind) && kind !== 'Event')
    .flatMap((kind) =>
      eye()
        .objects.view.list(kind, 'default')
        .map((object) => ({ kind, object })),
    );

/** Two of each kind, one of them kept by somebody, and some that work together. */
async function furnish(cluster: StorageCluster): Promise<void> {
  await cluster.create('Namespace', {
    metadata: { name: 'default', uid: 'namespace-default' },
    spec: { finalizers: ['kubernetes'] },
  });
  for (const kind of triedKinds.filter(namespaced)) {
    // A namespace has only one.
    if (kind === 'Placement') continue;
    for (const finalizers of [[], [KEEPER]]) {
      const name = `${kind.toLowerCase()}-${finalizers.length}`;
      const metadata = { name, namespace: 'default', uid: name, finalizers };
      const object = stored(kind, {}, metadata);
      await cluster.create(kind, { ...object, metadata: { ...object.metadata, ...metadata } });
    }
  }
  await cluster.create('Deployment', testDeployment('web', 3));
  await cluster.create('Service', testService('web'));
  await cluster.create('PersistentVolumeClaim', testClaim('data'));
  for (const name of ['one', 'two']) {
    const pod: Pod = {
      metadata: { name: `kept-${name}`, namespace: 'default', uid: name, finalizers: [KEEPER] },
      spec: { containers: [{ name: 'main' }], nodeName: name },
    };
    await cluster.create('Pod', pod);
  }
}

/** Writes as the API does, and ignores conflicts with a faster controller. */
async function write(
  { eye, run }: StorageCluster,
  { kind, object }: TestObject,
  next: KubernetesObject | undefined,
): Promise<void> {
  const { objects } = eye();
  void (next === undefined
    ? objects.write([{ type: 'delete', kind, object }])
    : objects.write([{ type: 'update', kind, object: next }]));
  await run(20);
}

describe('the plans of all controllers', () => {
  for (const seed of [1, 2]) {
    it(`are within the rights of their duties, whatever is kept, orphaned or lost (${seed})`, async () => {
      const random = createSeededRandom(seed);
      const cluster = await createStorageCluster(seed, ['one', 'two', 'three']);
      await furnish(cluster);
      await cluster.run(5_000);
      for (let deletion = 0; deletion < 20; deletion++) {
        const chosen = pick(random, contentOf(cluster))!;
        const policy = pick(random, POLICIES);
        const options = { dryRun: false, ...(policy && { propagationPolicy: policy }) };
        const nowMs = Date.parse('2026-01-01T00:01:00Z');
        const next = markDeleted(chosen.kind, chosen.object, options, nowMs);
        await write(cluster, chosen, finalizersOf(next).length === 0 ? undefined : next);
        if (deletion === 10) cluster.kill('two', 1_000);
      }
      // A refused write of any controller fails this.
      await cluster.run(10_000);
      await cluster.change('Namespace', 'default', (namespace) => ({
        ...namespace,
        metadata: { ...namespace.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' },
      }));
      const isGone = (): boolean =>
        cluster.eye().objects.view.get('Namespace', '', 'default') === undefined;
      for (let round = 0; round < 20 && !isGone(); round++) {
        await cluster.run(5_000);
        for (const kept of contentOf(cluster)) {
          const { metadata } = kept.object;
          if (metadata?.deletionTimestamp === undefined) continue;
          const finalizers = finalizersOf(kept.object).filter((name) => name !== KEEPER);
          if (finalizers.length === finalizersOf(kept.object).length) continue;
          const hasEnded = finalizers.length === 0 && metadata.deletionGracePeriodSeconds === 0;
          const next = { ...kept.object, metadata: { ...metadata, finalizers } };
          await write(cluster, kept, hasEnded ? undefined : next);
        }
      }
      const left = contentOf(cluster).map(({ kind, object }) => `${kind} ${object.metadata?.name}`);
      assert.deepEqual(left, []);
      assert.ok(isGone());
    });
  }
});
