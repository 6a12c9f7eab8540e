// Keeps one volume of this node in the role that the charter gives it, and clears away what a takeover has superseded.

import type { Duplex } from 'node:stream';
import {
  asSkeinError,
  createTurns,
  failed,
  SkeinError,
  spawnLoop,
  unwrap,
  type ReconcileLoop,
} from '../../../../runtime/index.ts';
import { ownZone, type ReplicatedClaim } from '../../../objects/federation/charter.ts';
import {
  standbysOf,
  UNREPLICATED_FROM,
  unreplicatedClaimName,
  unreplicatedTerms,
} from '../../../objects/federation/primary-record.ts';
import { isReplicationSnapshot } from '../../../objects/storage/geo-protocol.ts';
import type { PullRequest, VolumeStatus } from '../../../objects/storage/geo-protocol.ts';
import type { StoredVolume } from '../../../objects/storage/snapshot-store.ts';
import { nodeOfLocalVolume, storageBytes } from '../../../objects/storage/volume-claims.ts';
import { promote } from './geo-access.ts';
import { createPrimaryVolume, type PrimaryVolume } from './primary-volume.ts';
import { sendSnapshot } from './snapshot-transfer.ts';
import { createStandbyVolume, type StandbyVolume } from './standby-volume.ts';
import { isInUse, replicationOf } from './volume-replication.ts';
import type { GeoDependencies, LocalVolume } from './volume-replication.ts';

const RETRY_MS = 1_000;
const BARRIER_TIMEOUT_MS = 3_000;

export interface VolumeLoop extends Pick<ReconcileLoop, 'wake' | 'stop'> {
  readonly claim: string;
  readonly serve: (zone: string, request: PullRequest, stream: Duplex) => Promise<void>;
  /** Undefined until the volume has been read. */
  readonly status: () => VolumeStatus | undefined;
}

/** Copies a tree with unreplicated writes into the claim that the zone has created for it. Resolves with false until then. */
async function rescue(deps: GeoDependencies, volume: LocalVolume, term: number): Promise<boolean> {
  const { view, volumes, node } = deps;
  const name = unreplicatedClaimName(volume.claim, term);
  const claim = view.get('PersistentVolumeClaim', volume.namespace, name);
  const target = view.get('PersistentVolume', '', claim?.spec?.volumeName ?? '');
  const path = target && nodeOfLocalVolume(target) === node && target.spec?.local?.path;
  if (!path || claim?.metadata.annotations?.[UNREPLICATED_FROM] !== `${volume.id}/${term}`)
    return false;
  unwrap(await volumes.copyLive(volume.id, term, path));
  return true;
}

/** Resolves with whether superseded trees are left. */
async function clearTrees(
  deps: GeoDependencies,
  volume: LocalVolume,
  claim: ReplicatedClaim,
  terms: readonly number[],
  isPrimary: boolean,
): Promise<boolean> {
  const superseded = terms.filter((term) => term < (claim.promoted?.term ?? 0));
  if (superseded.length === 0) return false;
  if (!isPrimary && (await isInUse(deps, volume))) return true;
  let isLeft = false;
  for (const term of superseded) {
    if (unreplicatedTerms(claim, [term]).length === 0 || (await rescue(deps, volume, term)))
      unwrap(await deps.volumes.removeLive(volume.id, term));
    else isLeft = true;
  }
  return isLeft;
}

/** `name` must differ from that of every earlier loop, which may still be stopping. */
export function createVolumeLoop(
  deps: GeoDependencies,
  volume: LocalVolume,
  name: string,
): VolumeLoop {
  const { volumes, store, clock } = deps;
  const inTurn = createTurns();
  /** The view may be older than what an earlier run of the peer acted on, until a quorum has confirmed it. */
  let hasCaughtUp = false;
  let stored: StoredVolume | undefined;
  let role: { key: string; primary?: PrimaryVolume; standby?: StandbyVolume } = { key: '' };

  const refresh = async (): Promise<boolean> => {
    hasCaughtUp ||= (await store.barrier(BARRIER_TIMEOUT_MS)).ok;
    const found = await volumes.inspect(volume.id);
    stored = found.ok ? found.value : undefined;
    return hasCaughtUp && found.ok;
  };

  /** What a side remembers is valid only for one takeover and role. */
  const currentRole = (): typeof role => {
    const { writers } = replicationOf(deps, volume) ?? {};
    const self = ownZone(store.view) ?? '';
    const isStandby = writers !== undefined && standbysOf(writers).includes(self);
    const isPrimary = writers === undefined || writers.zone === self;
    const key = [writers?.takeover?.version, isPrimary, isStandby].join();
    if (key !== role.key) {
      role = isPrimary
        ? { key, primary: createPrimaryVolume(deps, volume) }
        : { key, ...(isStandby && { standby: createStandbyVolume(deps, volume) }) };
    }
    return role;
  };

  const replicate = async (): Promise<number | undefined> => {
    if (!(await refresh())) return RETRY_MS;
    const { writers, claim } = replicationOf(deps, volume) ?? {};
    const { primary, standby } = currentRole();
    let delayMs: number | undefined;
    if (standby && writers && claim)
      delayMs = await standby.pull(writers, storageBytes({ storage: claim.storage }));
    // Without a tree, the snapshots are all that this volume has.
    else if (primary && (await promote(volumes, volume.id, claim?.promoted)).ok)
      await inTurn('', () => primary.prune(writers === undefined ? [] : standbysOf(writers)));
    await refresh();
    return delayMs;
  };

  /** Separate from replication, because a copy may take long. */
  const cleanUp = async (): Promise<number | undefined> => {
    if (replicationOf(deps, volume)?.claim.promoted === undefined) return undefined;
    if (!(await refresh())) return RETRY_MS;
    const { writers, claim } = replicationOf(deps, volume) ?? {};
    const isPrimary = writers?.zone === ownZone(store.view);
    const isLeft =
      claim !== undefined &&
      (await clearTrees(deps, volume, claim, stored?.terms ?? [], isPrimary));
    await refresh();
    return isLeft ? RETRY_MS : undefined;
  };

  const loops = [
    spawnLoop(deps.spawn, `replication-${name}`, { step: replicate }),
    spawnLoop(deps.spawn, `cleanup-${name}`, { step: cleanUp }),
  ];

  return {
    claim: volume.claim,
    wake: () => loops.forEach((loop) => loop.wake()),
    stop: () => loops.forEach((loop) => loop.stop()),
    serve: async (zone, request, stream) => {
      const offered = await inTurn('', async () => {
        const { primary } = currentRole();
        return hasCaughtUp && primary !== undefined
          ? primary.offer(zone, request)
          : failed(new SkeinError('unavailable', `volume ${volume.id} is not the primary yet`));
      }).catch((error: unknown) => failed(asSkeinError(error)));
      await sendSnapshot(stream, offered, clock);
    },
    status: () =>
      stored && {
        id: volume.id,
        terms: stored.terms,
        snapshot: stored.snapshots.findLast(isReplicationSnapshot),
        ...currentRole().standby?.status(),
      },
  };
}
