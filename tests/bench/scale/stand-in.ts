// Stands in for a light peer: follows a full peer by the real protocol, and reports its pods as running at once.
//
// It signs with an identity of its own, but borrows the connections of a real peer, and so takes no part in gossip.
// It keeps no slice: it resumes at the present revision, and drops all rows but its pods and their allocations.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { timestamp } from '../../../actors/kinds/meta/meta.ts';
import { recordEvent } from '../../../actors/objects/event-recording.ts';
import { allocationKey } from '../../../actors/objects/scheduling/allocation.ts';
import { encodeObject } from '../../../actors/objects/store/object-codec.ts';
import { objectKey, storeKey, storePrefix } from '../../../actors/objects/store/object-keys.ts';
import { followFullPeers } from '../../../actors/light-peers/full-peer-link.ts';
import { createLightRequests } from '../../../actors/light-peers/light-requests.ts';
import { signWrite } from '../../../actors/light-peers/signed-writes.ts';
import type { PeerParts } from '../../../actors/resources/peer-parts.ts';
import { version } from '../../../actors/peer/version.ts';
import {
  epochOf,
  type Compare,
  type Operation,
  type PartialReplicaPosition,
  type UpdateRow,
  type Transaction,
} from '../../../consensus/index.ts';
import { createPeerSigner, type Identity } from '../../../mesh/index.ts';
import type { Clock, Logger } from '../../../runtime/index.ts';
import { nodeName, runningStatus } from './large-zone.ts';

const WRITE_TIMEOUT_MS = 3_500;
/** What a node reports for each container that it starts. */
const REASONS = ['Pulled', 'Created', 'Started'];

export interface StandInOptions extends Pick<PeerParts, 'mesh' | 'objects' | 'store'> {
  /** Of its Node in the preloaded zone. */
  readonly index: number;
  readonly identity: Identity;
  readonly clock: Clock;
  readonly log: Logger;
}

type StoredRow = Exclude<UpdateRow, { readonly length: 1 }>;

const unchanged = ([key, , , , to]: StoredRow): Compare => ({ target: 'mod', key, is: '=', to });

function eventsOf({ objects, index, clock }: StandInOptions, pod: Pod): Transaction {
  const source = { component: 'kubelet', host: nodeName(index), nowMs: clock.wallMs() };
  const success = REASONS.map((reason): Operation => {
    const note = { type: 'Normal', reason, message: reason, uid: crypto.randomUUID() } as const;
    const { object } = recordEvent(objects.view, {
      kind: 'Pod',
      regarding: pod,
      ...note,
      ...source,
    })!;
    return {
      type: 'put',
      key: storeKey(objectKey('Event', object)),
      value: encodeObject('Event', object),
    };
  });
  return { compare: success.map(({ key }) => ({ target: 'mod', key, is: '=', to: 0 })), success };
}

/** Deletes pods, and removes them from their node's allocation record. */
function releaseOf(pods: readonly StoredRow[], record: StoredRow): Transaction {
  const allocation = JSON.parse(record[2]) as Record<string, unknown>;
  for (const [, , value] of pods) delete allocation[(JSON.parse(value) as Pod).metadata!.uid!];
  return {
    compare: [record, ...pods].map(unchanged),
    success: [
      ...pods.map(([key]): Operation => ({ type: 'delete', key })),
      { type: 'put', key: record[0], value: JSON.stringify(allocation) },
    ],
  };
}

/** Resolves when a full peer has sent the first update. */
export function startStandIn(options: StandInOptions): Promise<void> {
  const { mesh, store, index, identity, clock, log } = options;
  const node = nodeName(index);
  const signer = createPeerSigner(identity);
  const requests = createLightRequests(clock);
  const revision = store.view.revision();
  let position: PartialReplicaPosition = { epoch: epochOf(store.view), revision, version };
  let [started, isReleasing] = [0, false];
  let record: StoredRow | undefined;
  const terminating = new Map<string, StoredRow>();

  const write = async (transaction: Transaction): Promise<void> => {
    const onBehalfOf = signWrite(signer, identity.peer, transaction, undefined);
    for (;;) {
      const done = await requests.ask(WRITE_TIMEOUT_MS, (deadlineMs) => ({
        type: 'transact',
        transaction,
        onBehalfOf,
        deadlineMs,
      }));
      if (done.ok) return;
      log.warn("a stand-in's write failed", { node, why: done.error.message });
      if (done.error.code === 'forbidden') return;
      await new Promise<void>((resolve) => clock.setTimer(WRITE_TIMEOUT_MS, resolve));
    }
  };

  const release = (): void => {
    if (isReleasing || terminating.size === 0 || record === undefined) return;
    isReleasing = true;
    void write(releaseOf([...terminating.values()], record)).then(() => (isReleasing = false));
  };

  const follow = (row: UpdateRow): void => {
    if (row.length === 1) return void terminating.delete(row[0]);
    const [key, , value] = row;
    if (key === allocationKey(node)) record = row;
    if (!key.startsWith(storePrefix('Pod'))) return;
    const pod = JSON.parse(value) as Pod;
    if (pod.spec?.nodeName !== node) return;
    if (pod.metadata?.deletionTimestamp !== undefined) return void terminating.set(key, row);
    if (pod.status?.phase === 'Running') return;
    const status = runningStatus(pod, index, 100 + (started++ % 150), timestamp(clock.wallMs()));
    const running = encodeObject('Pod', { ...pod, status } as Pod);
    const success: Operation[] = [{ type: 'put', key, value: running }];
    void write({ compare: [unchanged(row)], success }).then(() => write(eventsOf(options, pod)));
  };

  return new Promise((resolve) => {
    // Full peers are ranked by a hash of the own id.
    const self = { ...mesh.member(mesh.self)!, peer: identity.peer };
    followFullPeers({
      mesh: { ...mesh, member: (peer) => (peer === mesh.self ? self : mesh.member(peer)) },
      node,
      slice: { entries: () => [], position: () => position },
      clock,
      log,
      connected: requests.connected,
      updated: (parts, { end, replies = [] }) => {
        position = end!.position;
        for (const { rows } of parts) rows.forEach(follow);
        replies.forEach(requests.replied);
        release();
        resolve();
      },
    });
  });
}
