// The dependencies of the backup duty: the state of the zone, and the files of claims from any node.

import { addAbortSignal } from 'node:stream';
import {
  randomHex,
  randomUuid,
  SkeinError,
  unwrap,
  wait,
  type Random,
} from '../../../runtime/index.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { TEMPORARY_LABEL } from '../../kinds/meta/temporary-objects.ts';
import { isConditionTrue } from '../../kinds/meta/conditions.ts';
import { isPodActive } from '../../kinds/pod/pod-status.ts';
import { hash32 } from '../../kinds/values/stable-hash.ts';
import { prepareCreate } from '../../kinds/write-preparation.ts';
import { deletionOf } from '../../objects/finalizers.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { holderPod } from '../../objects/storage/holder-pod.ts';
import {
  claimNameOf,
  claimNamesOf,
  nodeOfLocalVolume,
} from '../../objects/storage/volume-claims.ts';
import type { BackupWork } from '../../zone/backup/backup-actor.ts';
import { openBackupDestination } from '../../zone/backup/destinations/open-destination.ts';
import type { ClaimReading } from '../../zone/backup/volume-backups.ts';
import type { OpenedParts, NodeParts } from '../../resources/peer-parts.ts';
import { takeBackup, type BackupSource } from '../../resources/backup/backup-source.ts';
import { withoutTrailer } from '../../resources/backup/stream-trailer.ts';
import { readVolume, VOLUME_PROTOCOL } from '../../resources/backup/volume-reading.ts';
import { snapshotReader } from '../../resources/backup/volume-snapshots.ts';

/** Volumes may have to be attached and checked first. */
const MOUNT_TIMEOUT_MS = 180_000;
const POLL_INTERVAL_MS = 250;

export interface ScheduledBackupOptions extends BackupSource {
  readonly parts: OpenedParts;
  /** The name of this peer. */
  readonly name: string;
  /** Undefined at a witness, and while the peer starts. */
  readonly work: () => NodeParts | undefined;
  readonly random: Random;
  readonly readBlob: BackupWork['readBlob'];
}

export const scheduledBackups = (options: ScheduledBackupOptions): BackupWork => ({
  isFit: () => options.authority() !== undefined,
  take: (lock) => takeBackup(options, lock),
  open: openBackupDestination,
  readClaim: (reading) => readClaim(options, reading),
  snapshotsOf: snapshotReader(options.parts, options.name, () => options.work()?.geoVolumes),
  readBlob: options.readBlob,
  newStreamId: () => randomHex(options.random, 8),
  name: options.name,
});

const hasMounted = (pod: Stored<'Pod'> | undefined): pod is Stored<'Pod'> =>
  pod !== undefined &&
  isPodActive(pod) &&
  (pod.status?.phase === 'Running' ||
    isConditionTrue(pod.status?.conditions, 'PodReadyToStartContainers'));

async function* readClaim(
  options: ScheduledBackupOptions,
  reading: ClaimReading,
): AsyncGenerator<Uint8Array> {
  const { view } = options.parts.objects;
  const { namespace, name, uid } = reading.claim.metadata;
  // The name is fixed, so that the next attempt removes a holder pod that a dead peer left behind.
  const holder = `skein-holds-${hash32(uid).toString(16)}`;
  const user = view
    .list('Pod', namespace)
    .filter((pod) => claimNamesOf(pod).includes(name) && hasMounted(pod))
    .find(({ spec }) => isAlive(options, spec?.nodeName ?? ''));
  try {
    yield* readFrom(options, user ?? (await startHolder(options, reading, holder)), reading);
  } finally {
    const left = view.get('Pod', namespace, holder);
    if (left !== undefined) await reading.write(deletionOf('Pod', left, options.clock.wallMs()));
  }
}

const isAlive = ({ name, parts }: ScheduledBackupOptions, node: string): boolean =>
  node === name || parts.mesh.memberNamed(node)?.status === 'alive';

function nodeOfClaim(view: ObjectView, { spec }: ClaimReading['claim']): string | undefined {
  const volume = view.get('PersistentVolume', '', spec?.volumeName ?? '');
  return volume && nodeOfLocalVolume(volume);
}

async function startHolder(
  options: ScheduledBackupOptions,
  { claim, write, signal }: ClaimReading,
  name: string,
): Promise<Stored<'Pod'>> {
  const { parts, clock, random } = options;
  const { view } = parts.objects;
  const { namespace, name: claimName } = claim.metadata;
  const node = nodeOfClaim(view, claim);
  if (node !== undefined && !isAlive(options, node)) {
    throw new SkeinError('unavailable', `its data is on node ${node}, which cannot be reached`);
  }
  const manifest = holderPod({ name, namespace, claim: claimName, isReadOnly: true, node });
  const metadata = { ...manifest.metadata, labels: { [TEMPORARY_LABEL]: 'holder' } };
  const prepared = prepareCreate(
    'Pod',
    { ...manifest, metadata },
    {
      nowMs: clock.wallMs(),
      uid: randomUuid(random),
    },
  );
  if (!prepared.ok) throw new SkeinError('invalid', prepared.message);
  unwrap(await write({ type: 'create', kind: 'Pod', object: prepared.object }));
  const deadlineMs = clock.monotonicMs() + MOUNT_TIMEOUT_MS;
  while (clock.monotonicMs() < deadlineMs && !signal.aborted) {
    const pod = view.get('Pod', namespace, name);
    if (hasMounted(pod)) return pod;
    await wait(clock, POLL_INTERVAL_MS);
  }
  throw new SkeinError(
    'timeout',
    `pod ${name} did not mount it: see skein get events -n ${namespace}`,
  );
}

async function* readFrom(
  { parts: { mesh, objects }, name, work, clock }: ScheduledBackupOptions,
  pod: Stored<'Pod'>,
  { claim, freeze, maxPauseSeconds, chain, signal }: ClaimReading,
): AsyncGenerator<Uint8Array> {
  const { nodeName: node = '', volumes = [] } = pod.spec ?? {};
  const volume = volumes.find((one) => claimNameOf(pod, one) === claim.metadata.name)?.name ?? '';
  const request = { podUid: pod.metadata.uid, volume, freeze, maxPauseSeconds, chain };
  const own = node === name ? work() : undefined;
  if (own !== undefined) {
    const files = await readVolume({ ...own, view: objects.view, clock }, request);
    return yield* addAbortSignal(signal, unwrap(files));
  }
  try {
    const peer = mesh.memberNamed(node)?.peer ?? '';
    const stream = unwrap(await mesh.openStream(peer, VOLUME_PROTOCOL, request));
    yield* withoutTrailer(addAbortSignal(signal, stream.end()));
  } catch (error) {
    const why = `node ${node} did not send it (${(error as Error).message}); see its peer log`;
    throw new SkeinError('unavailable', why, {}, error);
  }
}
