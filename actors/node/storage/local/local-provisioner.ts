// The provisioner for local and geo-replicated volumes: creates and removes them on this node, one at a time.
//
// If the peer stops halfway, its next run repeats the step: a directory may be created twice, and is removed before its
// volume is.

import { atRevision, type Store } from '../../../../consensus/index.ts';
import { failed, ok, randomUuid, SkeinError } from '../../../../runtime/index.ts';
import type { QueueDefinition, Random, Result } from '../../../../runtime/index.ts';
import { recordEvent, type Occurrence } from '../../../objects/event-recording.ts';
import type { KindId, Stored } from '../../../kinds/kinds.ts';
import { objectKey, storeKey } from '../../../objects/store/object-keys.ts';
import type { ObjectChange, Objects, ObjectWrite } from '../../../objects/objects.ts';
import {
  localVolumeName,
  nodeOfLocalVolume,
  SELECTED_NODE,
  storageBytes,
  withoutDirectory,
} from '../../../objects/storage/volume-claims.ts';
import { undeletedFrom } from '../../../objects/storage/volume-trash.ts';
import { originOf, watchAdministrators } from '../trash/volume-origin.ts';
import {
  provisionedVolume,
  reclaimPolicyOf,
  stepForClaim,
  stepForVolume,
  type LocalStep,
} from './local-provisioning.ts';
import type { NodeVolumes } from '../../containers/volumes/node-volumes.ts';
import type { VolumeBackend } from './volume-backend.ts';

export interface LocalProvisionerArgs {
  readonly nodeName: string;
  readonly objects: Objects;
  readonly store: Pick<Store, 'view' | 'barrier'>;
  readonly backend: VolumeBackend;
  readonly volumes: Pick<NodeVolumes, 'isVolumeMounted'>;
}

/** KIND/NAMESPACE/NAME of a claim or a volume, or `SWEEP`. */
type Key = string;

/** The sweep is queued like any other key, or it could remove a directory that is being created. */
const SWEEP: Key = 'sweep';

interface State extends LocalProvisionerArgs {
  /** The capacity in bytes that this run has reserved for each volume. */
  readonly reserved: Map<string, number>;
}

/** A failed step, or a directory that a pod still uses, is tried again after this time. */
const RETRY_MS = 2_000;
const BARRIER_TIMEOUT_MS = 5_000;

const keyOf = (kind: KindId, namespace = '', name = ''): Key => `${kind}/${namespace}/${name}`;

export function localProvisioner(args: LocalProvisionerArgs): QueueDefinition {
  const state: State = { ...args, reserved: new Map() };
  const { view } = args.objects;
  const kinds = ['PersistentVolumeClaim', 'PersistentVolume'] as const;
  return {
    watch: (enqueue) => {
      for (const kind of kinds) {
        for (const { metadata } of view.list(kind))
          enqueue(keyOf(kind, metadata.namespace, metadata.name));
      }
      enqueue(SWEEP);
      return [
        view.watch(kinds, (change) => keysOf(change).forEach(enqueue)),
        watchAdministrators(view, (name) => enqueue(keyOf('PersistentVolume', '', name))),
      ];
    },
    step: async (key, { clock, random, log }) => {
      const done = await reconcile(state, key, { nowMs: clock.wallMs(), random });
      if (done.ok) return [];
      log.debug('failed to reconcile a local volume; retrying', { key, why: done.error.message });
      // The claim may have been deleted or moved to another node while its directory was created.
      return [key, SWEEP];
    },
    retryMs: RETRY_MS,
  };
}

/**
 * When a claim is deleted, its volume may be released. Any other change of the claim changes the volume's origin. When a
 * volume is deleted, the claim for which it was reserved may need a new one.
 */
function keysOf({ kind, key, object, previous }: ObjectChange): readonly Key[] {
  const own = object === undefined ? [] : [keyOf(kind, key.namespace, key.name)];
  if (kind === 'PersistentVolume' && object === undefined) {
    const { namespace, name } = (previous as Stored<typeof kind> | undefined)?.spec?.claimRef ?? {};
    return [keyOf('PersistentVolumeClaim', namespace, name)];
  }
  const claim = (object ?? previous) as Stored<'PersistentVolumeClaim'> | undefined;
  if (kind !== 'PersistentVolumeClaim' || claim === undefined) return own;
  return [...own, keyOf('PersistentVolume', '', claim.spec?.volumeName || localVolumeName(claim))];
}

function stepFor({ objects, nodeName, backend }: State, key: Key): LocalStep | undefined {
  const [kind, namespace, name] = key.split('/') as [KindId, string, string];
  const { view } = objects;
  if (kind === 'PersistentVolume') {
    const volume = view.get(kind, '', name);
    return volume && stepForVolume(view, volume, nodeName, backend.provisioner);
  }
  const claim = view.get('PersistentVolumeClaim', namespace, name);
  return claim && stepForClaim(view, claim, nodeName, backend.provisioner);
}

async function reconcile(state: State, key: Key, stamp: Moment): Promise<Result<unknown>> {
  if (key === SWEEP) return sweep(state);
  const step = stepFor(state, key);
  if (step === undefined) return ok(undefined);
  if (step.type === 'vacate') {
    state.reserved.delete(step.name);
    return state.backend.remove(step.name, true);
  }
  if (step.type === 'reserve') return maintain(state, step, stamp);
  return step.type === 'make' ? make(state, step, stamp) : remove(state, step, stamp);
}

function describe(
  { backend, objects, store }: State,
  volume: Stored<'PersistentVolume'>,
): Promise<Result<void>> {
  const origin = originOf(objects.view, store.view, volume);
  return origin ? backend.describe(volume.metadata.name, origin) : Promise.resolve(ok(undefined));
}

/** Gives an undeleted volume its data, reserves the volume's space, and keeps its origin up to date. */
async function maintain(
  state: State,
  step: Extract<LocalStep, { type: 'reserve' }>,
  stamp: Moment,
): Promise<Result<unknown>> {
  const { backend, reserved, nodeName } = state;
  const { volume, name } = step;
  const source = undeletedFrom(volume);
  if (source?.node === nodeName) {
    const undeleted = await backend.undelete(source.id, name);
    // The entry is erased once the undeletion is complete.
    if (!undeleted.ok && undeleted.error.code !== 'not-found') {
      const message = `failed to undelete volume ${name} on node ${nodeName}: ${undeleted.error.message}`;
      await warn(state, volume, { reason: 'UndeleteFailed', message }, stamp);
      return undeleted;
    }
  }
  const isReserved =
    backend.reserve === undefined || reserved.get(name) === storageBytes(volume.spec?.capacity);
  const done = isReserved ? ok(undefined) : await reserve(state, step, stamp);
  const described = await describe(state, volume);
  return done.ok ? described : done;
}

interface Moment {
  readonly nowMs: number;
  readonly random: Random;
}

function eventWrites(
  { objects, backend, nodeName }: State,
  occurrence: Pick<Occurrence, 'kind' | 'regarding' | 'type' | 'reason' | 'message'>,
  { nowMs, random }: Moment,
): readonly ObjectWrite[] {
  const source = { component: backend.provisioner, host: nodeName };
  const event = recordEvent(objects.view, {
    ...occurrence,
    ...source,
    nowMs,
    uid: randomUuid(random),
  });
  return event === undefined ? [] : [event];
}

async function reserve(
  state: State,
  { volume, name }: Extract<LocalStep, { type: 'reserve' }>,
  stamp: Moment,
): Promise<Result<unknown>> {
  const { backend, nodeName } = state;
  const bytes = storageBytes(volume.spec?.capacity);
  const done = await backend.reserve!(name, bytes);
  if (done.ok) {
    state.reserved.set(name, bytes);
    return done;
  }
  const message = `failed to reserve the space of volume ${name} on node ${nodeName}: ${done.error.message}`;
  await warn(state, volume, { reason: 'VolumeReserveFailed', message }, stamp);
  return done;
}

/** Writes an Event about the volume's claim, or else about the volume. */
async function warn(
  state: State,
  volume: Stored<'PersistentVolume'>,
  warning: Pick<Occurrence, 'reason' | 'message'>,
  stamp: Moment,
): Promise<void> {
  const { namespace = '', name = '' } = volume.spec?.claimRef ?? {};
  const claim = state.objects.view.get('PersistentVolumeClaim', namespace, name);
  const kind = claim === undefined ? 'PersistentVolume' : 'PersistentVolumeClaim';
  const regarding = claim ?? volume;
  const writes = eventWrites(state, { kind, regarding, type: 'Warning', ...warning }, stamp);
  if (writes.length > 0) await state.objects.write(writes);
}

async function make(
  state: State,
  { claim, name }: Extract<LocalStep, { type: 'make' }>,
  stamp: Moment,
): Promise<Result<unknown>> {
  const { backend, objects, nodeName } = state;
  const { nowMs, random } = stamp;
  const eventOf = (type: 'Normal' | 'Warning', reason: string, message: string) =>
    eventWrites(
      state,
      { kind: 'PersistentVolumeClaim', regarding: claim, type, reason, message },
      stamp,
    );
  const refuse = async (why: string): Promise<Result<never>> => {
    const message = `failed to provision volume on node ${nodeName}: ${why}`;
    await objects.write(eventOf('Warning', 'ProvisioningFailed', message));
    return failed(new SkeinError('unavailable', message));
  };
  if (claim.spec?.volumeMode === 'Block') return refuse('volumeMode Block is not supported');
  const made = await backend.make(claim, nodeName, reclaimPolicyOf(objects.view, claim));
  if (!made.ok) return refuse(made.error.message);
  const volume = provisionedVolume(made.value, { nowMs, uid: randomUuid(random) });
  if ('refusal' in volume) return refuse(volume.refusal);
  const message = `Successfully provisioned volume ${name}`;
  const writes: readonly ObjectWrite[] = [
    { type: 'create', kind: 'PersistentVolume', object: volume },
    ...eventOf('Normal', 'ProvisioningSucceeded', message),
  ];
  // Fails unless the claim still selects this node.
  const key = storeKey(objectKey('PersistentVolumeClaim', claim));
  const isSame = atRevision(key, Number(claim.metadata.resourceVersion));
  return objects.write(writes, { compare: [isSame], success: [] });
}

async function remove(
  state: State,
  { volume, name, keepsData }: Extract<LocalStep, { type: 'remove' }>,
  { nowMs }: Moment,
): Promise<Result<unknown>> {
  const { backend, objects, volumes, reserved } = state;
  if (!keepsData && (await volumes.isVolumeMounted(volume))) {
    return failed(new SkeinError('conflict', `a pod of this node may still use volume ${name}`));
  }
  reserved.delete(name);
  // The claim may have been deleted before this peer started. A full disk must not prevent the removal.
  await describe(state, volume);
  const removed = await backend.remove(name, keepsData);
  if (!removed.ok) return removed;
  return objects.write([withoutDirectory(volume, nowMs)]);
}

/** Removes empty directories whose claims were deleted, or went to another node, before they got their volume. */
async function sweep({ backend, objects, store, nodeName }: State): Promise<Result<unknown>> {
  const current = await store.barrier(BARRIER_TIMEOUT_MS);
  if (!current.ok) return current;
  const { view } = objects;
  const wanted = () =>
    new Set([
      ...view
        .list('PersistentVolumeClaim')
        .filter(({ metadata }) => metadata.annotations?.[SELECTED_NODE] === nodeName)
        .map(localVolumeName),
      ...view
        .list('PersistentVolume')
        .filter((volume) => nodeOfLocalVolume(volume) === nodeName)
        .map(({ metadata }) => metadata.name),
    ]);
  return backend.removeEmpty(wanted);
}
