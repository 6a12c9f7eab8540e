// Removes the peers of ephemeral machines that are gone, at the leader.
//
//   dead --for five minutes, or briefly once it is unwanted--> removed --a day--> record deleted

import type { Mesh } from '../../../mesh/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import { isScaledDown } from '../../objects/scheduling/zone-growth.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { removePeer, type RemovalDependencies } from '../pki/peer-removal.ts';
import { peerRecords, storedPeers } from '../pki/records.ts';
import { machinesWithVolumes } from './volume-machines.ts';

/** Longer than a reboot. */
const GONE_AFTER_MS = 300_000;
/** Longer than the restart of a peer, which may also be new and not have registered its Node yet. */
const UNREGISTERED_AFTER_MS = 60_000;
const RECORD_RETENTION_MS = 86_400_000;
const RETRY_MS = 10_000;

export interface AbsentMachine {
  readonly deadForMs: number;
  /** False once its Node is deleted, or the autoscaler has announced its removal. */
  readonly isWanted: boolean;
  readonly storesVolumes: boolean;
}

/** How long to wait before the peer is removed. Only a person gives up a machine with data. */
export const removalDelayMs = ({ deadForMs, isWanted, storesVolumes }: AbsentMachine): number =>
  storesVolumes
    ? Infinity
    : Math.max(0, (isWanted ? GONE_AFTER_MS : UNREGISTERED_AFTER_MS) - deadForMs);

export function goneMachines(
  deps: RemovalDependencies & { readonly mesh: Pick<Mesh, 'onMember'> },
): LoopDefinition {
  const { store, objects, mesh } = deps;
  /** By peer, on the monotonic clock. A new leader starts again. */
  let deadSinceMs = new Map<string, number>();
  return {
    watch: ({ wake }) => [
      mesh.onMember(({ type }) => type === 'status' && wake()),
      store.onStatus(wake),
      peerRecords.watch(store, wake),
      objects.view.watch(['Node', 'PersistentVolume'], ({ object }) => {
        if (object === undefined && deadSinceMs.size > 0) wake();
      }),
    ],
    step: async ({ clock }) => {
      const all =
        store.status().role === 'leader'
          ? storedPeers(store.view).filter(({ isEphemeral }) => isEphemeral)
          : [];
      const dead = all.filter(
        ({ peer, endedAtMs }) =>
          endedAtMs === undefined && (mesh.member(peer)?.status ?? 'dead') === 'dead',
      );
      const nowMs = clock.monotonicMs();
      deadSinceMs = new Map(dead.map(({ peer }) => [peer, deadSinceMs.get(peer) ?? nowMs]));
      const storing = dead.length === 0 ? new Set() : machinesWithVolumes(objects.view);
      const waits: number[] = [];
      for (const { peer, name } of dead) {
        const node = objects.view.get('Node', '', name);
        const leftMs = removalDelayMs({
          deadForMs: nowMs - deadSinceMs.get(peer)!,
          isWanted: node !== undefined && !isScaledDown(node),
          storesVolumes: storing.has(name),
        });
        if (leftMs > 0) waits.push(leftMs);
        else if (mesh.member(peer)?.status !== 'alive') {
          await removePeer(name, deps, clock, { type: 'leader' });
          waits.push(RETRY_MS);
        }
      }
      // The mesh refuses a peer without a record too.
      for (const { peer, endedAtMs = Infinity } of all) {
        const leftMs = endedAtMs + RECORD_RETENTION_MS - clock.wallMs();
        const record = peerRecords.at(peer);
        if (leftMs <= 0 && record.read(store.view)?.endedAtMs === endedAtMs)
          await store.transact(record.swap(store.view, undefined), inNameOf({ type: 'leader' }));
        waits.push(Math.max(leftMs, RETRY_MS));
      }
      const nextMs = Math.min(...waits);
      return nextMs === Infinity ? undefined : nextMs;
    },
  };
}
