// Wires geo-replicated volumes: which tree pods may write to, and replication between zones.

import { failed, SkeinError } from '../../../runtime/index.ts';
import { hasCurrentCharter, mountRefusal, promote } from '../../node/storage/geo/geo-access.ts';
import { createGeoAttacher } from '../../node/storage/geo/geo-attacher.ts';
import type { GeoVolumes, WritableTerm } from '../../node/storage/geo/geo-attacher.ts';
import {
  servePulls,
  startGeoReplication,
  volumeStatusActor,
} from '../../node/storage/geo/geo-replication.ts';
import { ownZone } from '../../objects/federation/charter.ts';
import { replicatedClaim, primaryOf } from '../../objects/federation/primary-record.ts';
import { statusProtocol } from '../../objects/storage/geo-protocol.ts';
import type { RequestedVolume, VolumeAttacher } from '../../objects/storage/volume-attacher.ts';
import type { RunningPeer } from '../feature.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { supervision } from '../supervision.ts';

const BARRIER_TIMEOUT_MS = 3_000;

/** Undefined if the machine has no snapshot store. */
export function openGeoVolumes(
  { pods: { snapshotStore: snapshots }, clock }: PeerPorts,
  { store, objects, federation }: OpenedParts,
): GeoVolumes | undefined {
  if (snapshots === undefined) return undefined;
  const startedMs = clock.monotonicMs();
  const upMs = (): number => clock.monotonicMs() - startedMs;
  const writableTerm: WritableTerm = async ({ metadata, spec }) => {
    const id = metadata.name;
    const primary = primaryOf(store.view, spec?.claimRef?.namespace ?? '');
    const claim = replicatedClaim(primary, spec?.claimRef?.name ?? '');
    if (claim?.id !== id) return promote(snapshots, id, undefined);
    if (primary?.zone === ownZone(store.view)) return promote(snapshots, id, claim.promoted);
    return failed(new SkeinError('conflict', `volume ${id} is a standby of zone ${primary?.zone}`));
  };
  const attacher = createGeoAttacher(snapshots, writableTerm);
  const refusalOf = (asked: RequestedVolume) => {
    const why = mountRefusal(objects.view, store.view, asked);
    return why === undefined ? undefined : failed(new SkeinError('conflict', why));
  };
  const guarded: VolumeAttacher = {
    ...attacher,
    volumeFor: (asked) => {
      const volume = attacher.volumeFor(asked);
      return volume && (refusalOf(asked) ?? volume);
    },
    attach: async (volume, asked) => {
      const isReplicated = (): boolean =>
        primaryOf(store.view, asked.pod.metadata.namespace) !== undefined;
      // This machine may have been off while another zone took over. While it replays its log, its view may have the
      // pod but not yet the primary record.
      if (isReplicated() || !store.local(upMs()).ok) {
        const current = await store.barrier(BARRIER_TIMEOUT_MS);
        if (!current.ok) return current;
      }
      if (isReplicated() && !hasCurrentCharter(store.view, federation.zones(), upMs()))
        return failed(
          new SkeinError('unavailable', 'waiting to learn whether another zone has taken over'),
        );
      return refusalOf(asked) ?? attacher.attach(volume, asked);
    },
  };
  return { snapshots, attacher: guarded, writableTerm };
}

/** Returns a function that stops it. */
export function replicateGeoVolumes({ options, ports, parts, node }: RunningPeer): () => void {
  const { system, mesh, store, objects, federation } = parts;
  const { clock, machine, pods } = ports;
  const shared = { store, view: objects.view, clock };
  const local =
    node === undefined || pods.snapshotStore === undefined
      ? undefined
      : startGeoReplication(
          {
            ...shared,
            node: options.name,
            volumes: pods.snapshotStore,
            federation,
            proof: node.fencing.zoneFence.proof,
            isClaimUsed: node.volumes.isClaimUsed,
            sinceBootMs: machine.sinceBootMs,
            spawn: system.spawn,
            log: ports.log.child({ part: 'volumes' }),
          },
          (statuses) => system.spawn(statusProtocol.path, volumeStatusActor, statuses, supervision),
        );
  const stopServing = servePulls(shared, mesh, federation, local);
  return () => {
    stopServing();
    local?.stop();
  };
}
