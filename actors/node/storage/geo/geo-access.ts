// Decides whether a pod may mount a geo-replicated volume, and creates the writable tree after a takeover.

import type { StoreView } from '../../../../consensus/index.ts';
import type { ZoneObservation } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { isMarkedSingleWriter, SINGLE_WRITER } from '../../../kinds/pod/single-writer.ts';
import { charterOf, type ReplicatedClaim } from '../../../objects/federation/charter.ts';
import {
  EMPTY_ACCEPTED,
  failsOverAutomatically,
  NO_SNAPSHOT,
  primaryOf,
  REPLACES_VOLUME,
  replicatedClaim,
  writeRefusal,
  zoneThatEnded,
} from '../../../objects/federation/primary-record.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { writesToMovableVolume } from '../../../objects/pod-admission/volume-writer.ts';
import { isReplicationSnapshot, termOf } from '../../../objects/storage/geo-protocol.ts';
import type { SnapshotStore } from '../../../objects/storage/snapshot-store.ts';
import type { RequestedVolume } from '../../../objects/storage/volume-attacher.ts';
import { isAuxiliaryClaim } from '../../../objects/storage/volume-moves.ts';

type Records = Pick<StoreView, 'get'>;

/** Why the pod may not mount this geo-replicated volume now; undefined if it may. */
export function mountRefusal(
  view: ObjectView,
  records: Records,
  { pod, claim, volume, isReadOnly }: RequestedVolume,
): string | undefined {
  const { namespace = '', name = '' } = claim?.metadata ?? {};
  const about = `persistentvolumeclaim "${name}"`;
  const endedIn = zoneThatEnded(records, namespace, volume?.metadata.name ?? '');
  if (endedIn !== undefined)
    return `${about} has outdated data: zone ${endedIn} took its volume over, and has deleted it since`;
  const primary = primaryOf(records, namespace);
  if (primary === undefined || isAuxiliaryClaim(claim)) return undefined;
  const refusal = writeRefusal(records, primary);
  if (refusal !== undefined) return `${about} ${refusal}`;
  const id = replicatedClaim(primary, name)?.id;
  if (id === undefined) return `${about} waits until a majority of voting zones has registered it`;
  if (id !== volume?.metadata.name) {
    const keep = `\`skein annotate pvc ${name} -n ${namespace} ${REPLACES_VOLUME}=${id}\``;
    return `${about} is not bound to its replicated volume ${id}. To use that volume, delete the claim in this zone, after \`skein move ${namespace} --to ZONE --failover\` if only the standby has it. To delete that volume instead: ${keep}`;
  }
  if (!failsOverAutomatically(primary) || isReadOnly) return undefined;
  return isMarkedSingleWriter(pod) && !writesToMovableVolume(view, pod)
    ? undefined
    : `${about} fails over automatically, which needs a pod that can be fenced: one without ${SINGLE_WRITER}=false, and without other writable claims`;
}

/** How long a peer that has just started waits for news of other zones, which may have taken over meanwhile. */
const ZONE_REPORT_TIMEOUT_MS = 15_000;

/** Whether this zone has the newest charter, as far as it can find out. */
export function hasCurrentCharter(
  records: Records,
  zones: readonly ZoneObservation[],
  upMs: number,
): boolean {
  const known = zones.flatMap(({ isReachable, report }) => (isReachable && report?.charter) || []);
  return known.length === 0
    ? zones.length === 0 || upMs >= ZONE_REPORT_TIMEOUT_MS
    : Math.max(...known) <= (charterOf(records)?.version ?? 0);
}

/** The term of the tree that pods write. It is created empty only if a person has accepted that. */
export async function promote(
  volumes: SnapshotStore,
  id: string,
  promoted: ReplicatedClaim['promoted'],
): Promise<Result<number>> {
  const stored = await volumes.inspect(id);
  if (!stored.ok) return stored;
  const { terms, snapshots } = stored.value;
  const term = promoted?.term ?? terms.at(-1);
  if (term !== undefined && terms.includes(term)) return ok(term);
  const isAccepted = promoted?.snapshot === EMPTY_ACCEPTED;
  const isSource = (one: string): boolean =>
    isAccepted
      ? isReplicationSnapshot(one)
      : one >= promoted!.snapshot && termOf(one) === termOf(promoted!.snapshot);
  const snapshot =
    promoted === undefined || promoted.snapshot === NO_SNAPSHOT
      ? undefined
      : snapshots.findLast(isSource);
  if (term === undefined || (snapshot === undefined && !isAccepted)) {
    const why = `volume ${id} has no writable data on this node: it is a standby, or its file was lost; use skein move --failover or a backup`;
    return failed(new SkeinError('not-found', why));
  }
  const created = await volumes.createLive(id, term, snapshot);
  return created.ok ? ok(term) : created;
}
