// Rotates the cluster's certificate authority step by step, on the leader. Each step is one transaction, so the next
// leader can continue from there.

import {
  atRevision,
  watchPrefix,
  type KeyValue,
  type Operation,
  type Store,
} from '../../../../consensus/index.ts';
import { seal, type PeerId } from '../../../../mesh/index.ts';
import type { Clock, Logger, LoopDefinition } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { authorityPurpose, encodeAuthority, type Authority } from '../certificate-authority.ts';
import { base64 } from '../base64.ts';
import { isAgeing, type createAuthority, type prolongAuthority } from '../new-authority.ts';
import {
  authorityEnd,
  authorityPrefix,
  clusterKey,
  clusterRecord,
  decodePeer,
  peerKey,
  rotationKey,
  rotationRecord,
  stepsEnd,
  stepsPrefix,
  storedPeers,
} from '../records.ts';
import type { ClusterRecord, RotationAction } from '../records.ts';
import { generationOf } from '../x509-authority.ts';
import { nextMove, publishedApis, stepTaken, type RotationMove } from './rotation.ts';

/** A step that could not be written, or waits for a peer that is dying, is checked again after this time. */
const RETRY_MS = 1_000;
/** The check interval while no rotation is in progress, when only the ageing of the CA certificate matters. */
const IDLE_INTERVAL_MS = 86_400_000;

export interface RotationLeaderOptions {
  readonly store: Store;
  readonly objects: Objects;
  readonly clock: Clock;
  readonly log: Logger;
  /** The keys, while this peer holds them. */
  readonly authority: () => Authority | undefined;
  /** Makes new keys. */
  readonly create: typeof createAuthority;
  /** Renews the CA certificate, keeping its keys. */
  readonly prolong: typeof prolongAuthority;
  readonly isAlive: (peer: PeerId) => boolean;
}

export function rotationLeader(options: RotationLeaderOptions): LoopDefinition {
  const { store, clock } = options;
  return {
    watch: ({ wake }) => [
      store.onStatus(wake),
      rotationRecord.watch(store, wake),
      clusterRecord.watch(store, wake),
      watchPrefix(store, stepsPrefix, wake),
    ],
    step: async ({ log }) => {
      const at = store.status().role === 'leader' ? rotationStateOf(store) : undefined;
      if (at === undefined) return undefined;
      const { cluster, request } = at;
      const isOld = isAgeing(cluster.apiAuthority, clock.wallMs());
      const move = nextMove(cluster, request, isTaken(options, cluster), isOld);
      const isQuiet = request === undefined && cluster.next === undefined && !isOld;
      if (move === undefined) return isQuiet ? IDLE_INTERVAL_MS : RETRY_MS;
      if (!(await applyMove(options, at, move))) return RETRY_MS;
      if (move.type === 'prolong') log.info('renewed the certificate of the certificate authority');
      else log.info("rotating the cluster's certificate authority", { ...move });
      return 0;
    },
  };
}

interface RotationState {
  readonly kv: KeyValue;
  readonly cluster: ClusterRecord;
  readonly requestKv: KeyValue | undefined;
  readonly request: RotationAction | undefined;
}

function rotationStateOf({ view }: Pick<Store, 'view'>): RotationState | undefined {
  const kv = view.get(clusterKey);
  if (kv === undefined) return undefined;
  const requestKv = view.get(rotationKey);
  const request = requestKv && rotationRecord.decode(requestKv).wish;
  return { kv, cluster: clusterRecord.decode(kv), requestKv, request };
}

/** A peer that is dead now applies all steps at once when it returns. */
function isTaken({ store, isAlive }: RotationLeaderOptions, { next }: ClusterRecord): boolean {
  if (next === undefined) return false;
  const taken = stepTaken(next);
  return storedPeers(store.view)
    .filter(({ peer, endedAtMs }) => endedAtMs === undefined && isAlive(peer))
    .every(({ peer }) => store.view.get(`${stepsPrefix}${peer}`)?.value === taken);
}

/** False if the step was not written: another write was faster, or this peer is no longer the leader. */
async function applyMove(
  options: RotationLeaderOptions,
  at: RotationState,
  move: RotationMove,
): Promise<boolean> {
  const { objects } = options;
  const { kv, requestKv } = at;
  const changed = await changeBy(options, at, move);
  if (changed === undefined) return false;
  const pinned = [kv, ...(requestKv === undefined ? [] : [requestKv]), ...changed.boxes];
  const isConsumed =
    requestKv !== undefined &&
    move.type !== 'end' &&
    !(move.type === 'step' && move.step === 'signing');
  const written = await objects.write(
    changed.cluster === undefined ? [] : publication(options, changed.cluster),
    {
      compare: pinned.map(({ key, modRevision: to }) => atRevision(key, to)),
      success: [
        ...changed.operations,
        ...(changed.cluster === undefined ? [] : [put(clusterKey, changed.cluster)]),
        ...(isConsumed ? [{ type: 'delete', key: rotationKey } as const] : []),
      ],
    },
    { type: 'leader' },
  );
  return written.ok;
}

const put = (key: string, value: unknown): Operation => ({
  type: 'put',
  key,
  value: JSON.stringify(value),
});

interface Change {
  readonly cluster?: ClusterRecord;
  readonly operations: readonly Operation[];
  /** The encrypted copies of the keys that the change replaces. */
  readonly boxes: readonly KeyValue[];
}

async function changeBy(
  options: RotationLeaderOptions,
  { cluster }: RotationState,
  move: RotationMove,
): Promise<Change | undefined> {
  const { next, ...present } = cluster;
  switch (move.type) {
    case 'forget':
      return { operations: [], boxes: [] };
    case 'step':
      return {
        cluster: { ...cluster, next: { ...next!, step: move.step } },
        operations: [],
        boxes: [],
      };
    case 'begin': {
      const held = options.authority();
      if (held === undefined) return undefined;
      const generation = generationOf(held.api.certificate) + 1;
      const made = await options.create(cluster.name, options.clock.wallMs(), generation);
      return {
        cluster: { ...present, next: { ...made.shown, step: 'trusted' } },
        ...resealed(options, { ...held, next: made.keys }),
      };
    }
    case 'prolong': {
      const held = options.authority();
      if (held === undefined) return undefined;
      const keys = await options.prolong(held, options.clock.wallMs());
      return {
        cluster: { ...cluster, apiAuthority: keys.api.certificate },
        ...resealed(options, keys),
      };
    }
    case 'end': {
      const held = options.authority()?.next;
      if (held === undefined || next === undefined) return undefined;
      const { membershipKey, apiAuthority } = next;
      const { boxes, operations } = resealed(options, held);
      const forgotten = { type: 'delete', key: stepsPrefix, end: stepsEnd } as const;
      return {
        cluster: { ...present, membershipKey, apiAuthority },
        operations: [...operations, forgotten],
        boxes,
      };
    }
  }
}

/** Every peer that holds the keys gets the new ones in the same transaction. */
function resealed({ store }: RotationLeaderOptions, authority: Authority): Omit<Change, 'cluster'> {
  const boxes = store.view.range(authorityPrefix, authorityEnd).kvs;
  const operations = boxes.map(({ key }): Operation => {
    const record = store.view.get(peerKey(key.slice(authorityPrefix.length)));
    if (record === undefined) return { type: 'delete', key };
    const to = Buffer.from(decodePeer(record).sealingKey, 'base64');
    const value = base64(seal(to, authorityPurpose, encodeAuthority(authority)));
    return { type: 'put', key, value };
  });
  return { boxes, operations };
}

/**
 * Updates the CA bundle in kube-system in the same transaction as the rotation step. It is published from there to the
 * other namespaces.
 */
function publication({ objects }: RotationLeaderOptions, cluster: ClusterRecord) {
  const found = objects.view.get('ConfigMap', 'kube-system', 'kube-root-ca.crt');
  if (found === undefined) return [];
  const object = { ...found, data: { 'ca.crt': publishedApis(cluster) } };
  return [{ type: 'update', kind: 'ConfigMap', object } as const];
}
