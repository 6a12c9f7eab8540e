// When a zone deletes a standby volume, and the pods that may not write.

import { deepEqual } from 'node:assert/strict';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import type { PrimaryRecord } from '../../../../../actors/objects/federation/charter.ts';
import { deletionRecordOf } from '../../../../../actors/objects/federation/deletion-records.ts';
import { replicationReport } from '../../../../../actors/objects/federation/writer-status.ts';
import { nameKey } from '../../../../../actors/objects/node-member.ts';
import type { ObjectWrite } from '../../../../../actors/objects/objects.ts';
import type { VolumeStatus } from '../../../../../actors/objects/storage/geo-protocol.ts';
import {
  geoVolume,
  PREVIOUS_NODE,
  VACATED_NODE,
} from '../../../../../actors/objects/storage/geo-volumes.ts';
import { conflictKey } from '../../../../../actors/zone/federation/mirroring/mirror-conflict.ts';
import { nextObjectWrites } from '../../../../../actors/zone/federation/writers/volume-plan.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { testCharter } from '../../../objects/stored-values.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';
import type { TestObject } from '../../../../stored-objects.ts';

const claim = { id: 'v', storage: '1Gi', className: '', accessModes: [], reclaimPolicy: 'Delete' };
const WRITERS: PrimaryRecord = {
  zone: 'a',
  standby: 'b',
  claims: { data: claim },
  statefulSets: ['db'],
};
const volume = geoVolume({ ...claim, node: 'one', claimRef: { namespace: 'shop', name: 'data' } });
const NODE: TestObject = { kind: 'Node', object: { metadata: { name: 'one' } } };

interface Situation {
  readonly writers?: Partial<PrimaryRecord>;
  readonly objects?: readonly TestObject[];
  readonly isMember?: boolean;
  /** Whether this zone keeps an object that the home zone lacks. */
  readonly isInDoubt?: boolean;
  readonly reachable?: readonly string[];
  readonly terms?: readonly number[];
  /** The claims of which zone c has a snapshot. */
  readonly copied?: readonly string[];
  readonly annotations?: Readonly<Record<string, string>>;
  readonly status?: Partial<VolumeStatus>;
  /** Replaces the volume's metadata, which by default is that of a standby. */
  readonly metadata?: object;
  /** The uids of the deleted claims that had the name `data`. */
  readonly deletedUids?: readonly string[];
}

/** What zone b writes. Its standby volume is on the node `one`. */
function writesIn(situation: Situation): readonly ObjectWrite[] {
  const { objects = [NODE], isMember = true, reachable = ['a', 'c'], terms = [] } = situation;
  const annotations = {
    ...volume.metadata?.annotations,
    ...situation.annotations,
    'skein.dev/standby': 'true',
  };
  const metadata = { ...volume.metadata, annotations, ...situation.metadata };
  const shop = { home: 'a', term: 1, writers: { ...WRITERS, ...situation.writers } };
  const records = recordsOf({
    [ownZoneKey]: 'b',
    [charterKey]: testCharter({
      voters: ['a'],
      zones: { a: {}, b: {}, c: {} },
      namespaces: { shop },
    }),
    [replicationReport.key('c', 'shop')]: { copied: situation.copied ?? ['data'] },
    ...(situation.isInDoubt && {
      [conflictKey('b', 'shop')]: { lacking: { names: ['PersistentVolumeClaim data'], count: 1 } },
    }),
    [deletionRecordOf({ kind: 'PersistentVolumeClaim', namespace: 'shop', name: 'data' }).key]: {
      uids: situation.deletedUids ?? [],
    },
    ...(isMember && { [nameKey('one')]: 'peer' }),
  });
  const view = viewOf([{ kind: 'PersistentVolume', object: { ...volume, metadata } }, ...objects]);
  const volumes = new Map([['v', { id: 'v', terms, ...situation.status }]]);
  return nextObjectWrites(
    { view, records, namespace: 'shop', volumes, reachable, overdue: [], tryPlacement: () => [] },
    { nowMs: 0, random: createSeededRandom(1) },
  );
}

const deleted = (situation: Situation): readonly string[] =>
  writesIn(situation).flatMap(({ type, kind, object }) =>
    type === 'delete' || object.metadata?.deletionTimestamp !== undefined ? kind : [],
  );

describe('a standby volume', () => {
  it('stays when its Node is deleted, and goes once its peer is removed', () => {
    deepEqual(deleted({ objects: [] }), []);
    deepEqual(deleted({ objects: [], isMember: false }), ['PersistentVolume']);
  });

  it('goes once another standby has a snapshot, unless it has unreplicated writes', () => {
    deepEqual(deleted({}), []);
    deepEqual(deleted({ writers: { standby: 'c' } }), ['PersistentVolume']);
    deepEqual(deleted({ writers: { standby: 'c' }, copied: [] }), []);
    deepEqual(deleted({ writers: { standby: 'c' }, terms: [0] }), []);
  });

  it('goes without the claim that is bound to it', () => {
    const object = { metadata: { namespace: 'shop', name: 'data' }, spec: { volumeName: 'v' } };
    const objects = [NODE, { kind: 'PersistentVolumeClaim', object } as const];
    deepEqual(deleted({ objects, writers: { standby: 'c' } }), ['PersistentVolume']);
  });

  it('stays after the primary zone has dropped the claim, while its deletion is in doubt', () => {
    const writers = { claims: {} };
    deepEqual(deleted({ writers }), ['PersistentVolume']);
    deepEqual(deleted({ writers, isInDoubt: true }), []);
  });

  it('vacates its former node only once the new one has a snapshot', () => {
    const vacated = (status: Partial<VolumeStatus>) =>
      writesIn({ annotations: { [PREVIOUS_NODE]: 'two' }, status }).map(
        ({ object }) => object.metadata?.annotations?.[VACATED_NODE],
      );
    const synced = { snapshot: 's', isDelta: false, isLeaseHeld: false, tookMs: 1, ageMs: 1 };
    deepEqual([vacated({}), vacated({ synced })], [[], ['two']]);
  });

  it('stays in any case while the primary zone is unreachable', () => {
    deepEqual(deleted({ reachable: ['c'], objects: [], isMember: false }), []);
    deepEqual(deleted({ reachable: ['c'], writers: { standby: 'c' } }), []);
  });
});

describe('a volume that a zone has taken over without its claim', () => {
  it('is released only if the deletion of that very claim is recorded', () => {
    const boundUids = (deletedUids: readonly string[]): readonly unknown[] =>
      writesIn({
        writers: { zone: 'b', standby: 'a', claims: { data: { ...claim, claimUid: 'listed' } } },
        metadata: { annotations: volume.metadata?.annotations },
        deletedUids,
      }).flatMap(({ object }) => (object as typeof volume).spec?.claimRef?.uid ?? []);
    deepEqual([boundUids([]), boundUids(['earlier']), boundUids(['listed'])], [[], [], ['listed']]);
  });
});

describe('a pod with a geo-replicated claim', () => {
  const using = (claimName: string): TestObject => {
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName } }];
    const spec = { nodeName: 'one', containers: [], volumes };
    return { kind: 'Pod', object: { metadata: { namespace: 'shop', name: 'web' }, spec } };
  };

  it('is deleted in a standby zone, unlike other pods', () => {
    deepEqual(deleted({ objects: [NODE, using('data')] }), ['Pod']);
    deepEqual(deleted({ objects: [NODE, using('other')] }), []);
  });

  it('is replaced if it cannot start, because it was not marked as a single writer', () => {
    const writers = { zone: 'b', standby: 'a', fence: { maxDataLossMs: 60_000, version: 1 } };
    const claim = { metadata: { namespace: 'shop', name: 'data' }, spec: { volumeName: 'v' } };
    const deletedIn = (phase: string, annotations: object = {}): readonly string[] => {
      const { object } = using('data');
      const ownerReferences = [{ kind: 'ReplicaSet', name: 'web', uid: 'web', controller: true }];
      const metadata = { ...object.metadata, ownerReferences, annotations };
      const pod = { kind: 'Pod', object: { ...object, metadata, status: { phase } } } as TestObject;
      return deleted({
        writers,
        objects: [NODE, { kind: 'PersistentVolumeClaim', object: claim }, pod],
      });
    };
    deepEqual(
      [
        deletedIn('Pending'),
        deletedIn('Running'),
        deletedIn('Pending', { 'skein.dev/single-writer': 'true' }),
      ],
      [['Pod'], [], []],
    );
  });

  it('is deleted if it waits for a standby that is being deleted', () => {
    const bound = { metadata: { namespace: 'shop', name: 'data' }, spec: { volumeName: 'v' } };
    const pod = { ...using('data').object, status: { phase: 'Pending' } };
    const objects = [
      NODE,
      { kind: 'PersistentVolumeClaim', object: bound },
      { kind: 'Pod', object: pod },
    ] as TestObject[];
    const writers = { zone: 'b', claims: {} };
    const ending = { deletionTimestamp: '2026-01-01T00:00:00Z' };
    deepEqual(deleted({ objects, writers, metadata: ending }), ['Pod']);
    deepEqual(deleted({ objects, writers, terms: [0] }), []);
  });

  it('is deleted in the primary zone only for the last step of a move', () => {
    const whileMoving = (stoppedAt?: number) =>
      deleted({
        objects: [NODE, using('data')],
        writers: { zone: 'b', standby: 'a', move: { to: 'a', stoppedAt } },
      });
    deepEqual([whileMoving(), whileMoving(7)], [[], ['Pod']]);
  });
});
