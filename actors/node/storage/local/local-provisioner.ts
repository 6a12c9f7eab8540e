// The provisioner for local and geo-replicated volumes: creates and removes them on this node, one at a time.
//
// If the peer stops halfway, its next run repeats the step: a directory may be created twice, and is removed before its
// volume is.

import type { Store } from '../../../../consensus/index.ts';
import { failed, randomUuid, SkeinError, unreachable } from '../../../../runtime/index.ts';
import type { Actor, Context, Random, Result } from '../../../../runtime/index.ts';
import { recordEvent, type Occurrence } from '../../../objects/event-recording.ts';
import type { KindId } from '../../../kinds/kinds.ts';
import { objectKey, storeKey } from '../../../objects/store/object-keys.ts';
import type { ObjectChange, Objects, ObjectWrite } from '../../../objects/objects.ts';
import {
  localVolumeName,
  nodeOfLocalVolume,
  SELECTED_NODE,
  storageBytes,
  withoutDirectory,
} from '../../../objects/storage/volume-claims.ts';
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
  readonly store: Pick<Store, 'barrier'>;
  readonly backend: VolumeBackend;
  readonly volumes: Pick<NodeVolumes, 'isClaimUsed'>;
}

/** KIND/NAMESPACE/NAME of a claim or a volume, or `SWEEP`. */
type Key = string;

/** The sweep is queued like any other key, or it could remove a directory that is being created. */
const SWEEP: Key = 'sweep';

export type LocalProvisionerMessage =
  | { readonly type: 'reconcile'; readonly key: Key }
  | { readonly type: 'done'; readonly key: Key; readonly outcome: Result<unknown> };

interface State extends LocalProvisionerArgs {
  /** The keys to check; it contains only names, so its size is bounded by the number of claims and volumes. */
  readonly waiting: Set<Key>;
  /** The capacity in bytes that this run has reserved for each volume. */
  readonly reserved: Map<string, number>;
  isBusy: boolean;
  readonly stopWatching: () => void;
}

type ActorContext = Context<LocalProvisionerMessage>;

/** A failed step, or a directory that a pod still uses, is tried again after this time. */
const RETRY_MS = 2_000;
const BARRIER_TIMEOUT_MS = 5_000;

const keyOf = (kind: KindId, namespace = '', name = ''): Key => `${kind}/${namespace}/${name}`;

export const localProvisioner: Actor<LocalProvisionerMessage, State, LocalProvisionerArgs> = {
  start: (args, ctx) => {
    const { view } = args.objects;
    const enqueue = (key: Key): void => ctx.self.tell({ type: 'reconcile', key });
    const stopWatching = view.watch(['PersistentVolumeClaim', 'PersistentVolume'], (change) => {
      for (const key of keysOf(change)) enqueue(key);
    });
    for (const kind of ['PersistentVolumeClaim', 'PersistentVolume'] as const) {
      for (const { metadata } of view.list(kind)) {
        enqueue(keyOf(kind, metadata.namespace, metadata.name));
      }
    }
    enqueue(SWEEP);
    return { ...args, waiting: new Set(), reserved: new Map(), isBusy: false, stopWatching };
  },
  receive: (state, message, ctx) => {
    switch (message.type) {
      case 'reconcile':
        state.waiting.add(message.key);
        work(state, ctx);
        return state;
      case 'done': {
        const { key, outcome } = message;
        state.isBusy = false;
        if (!outcome.ok) {
          ctx.log.debug('failed to reconcile a local volume; retrying', {
            key,
            why: outcome.error.message,
          });
          ctx.after(`reconcile ${key}`, RETRY_MS, { type: 'reconcile', key });
          // The claim may have been deleted or moved to another node while its directory was created.
          ctx.after(`reconcile ${SWEEP}`, RETRY_MS, { type: 'reconcile', key: SWEEP });
        }
        work(state, ctx);
        return state;
      }
      default:
        return unreachable(message);
    }
  },
  stopped: ({ stopWatching }) => stopWatching(),
};

/** When a claim is deleted, its volume may be released. */
function keysOf({ kind, key, object, previous }: ObjectChange): readonly Key[] {
  if (object !== undefined) return [keyOf(kind, key.namespace, key.name)];
  const isClaim = kind === 'PersistentVolumeClaim' && previous !== undefined;
  return isClaim ? [keyOf('PersistentVolume', '', localVolumeName(previous))] : [];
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

function work(state: State, ctx: ActorContext): void {
  for (const key of state.waiting) {
    if (state.isBusy) return;
    state.waiting.delete(key);
    const task = taskFor(state, key, { nowMs: ctx.clock.wallMs(), random: ctx.random });
    if (task === undefined) continue;
    state.isBusy = true;
    ctx.run(task, (outcome) => ({ type: 'done', key, outcome }));
  }
}

function taskFor(
  state: State,
  key: Key,
  stamp: Moment,
): (() => Promise<Result<unknown>>) | undefined {
  if (key === SWEEP) return () => sweep(state);
  const step = stepFor(state, key);
  if (step === undefined) return undefined;
  if (step.type === 'reserve') {
    const bytes = storageBytes(step.volume.spec?.capacity);
    const isDone = state.backend.reserve === undefined || state.reserved.get(step.name) === bytes;
    return isDone ? undefined : () => reserve(state, step, stamp);
  }
  return () => (step.type === 'make' ? make(state, step, stamp) : remove(state, step, stamp));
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
  const { backend, objects, nodeName } = state;
  const bytes = storageBytes(volume.spec?.capacity);
  const done = await backend.reserve!(name, bytes);
  if (done.ok) {
    state.reserved.set(name, bytes);
    return done;
  }
  const { namespace = '', name: claimName = '' } = volume.spec?.claimRef ?? {};
  const claim = objects.view.get('PersistentVolumeClaim', namespace, claimName);
  const kind = claim === undefined ? 'PersistentVolume' : 'PersistentVolumeClaim';
  const message = `failed to reserve the space of volume ${name} on node ${nodeName}: ${done.error.message}`;
  const warning = { type: 'Warning', reason: 'VolumeReserveFailed', message } as const;
  const writes = eventWrites(state, { kind, regarding: claim ?? volume, ...warning }, stamp);
  if (writes.length > 0) await objects.write(writes);
  return done;
}

async function make(
  state: State,
  { claim, name }: Extract<LocalStep, { type: 'make' }>,
  stamp: Moment,
): Promise<Result<unknown>> {
  const { backend, objects, nodeName } = state;
  const { nowMs, random } = stamp;
  const say = (type: 'Normal' | 'Warning', reason: string, message: string) =>
    eventWrites(
      state,
      { kind: 'PersistentVolumeClaim', regarding: claim, type, reason, message },
      stamp,
    );
  const refuse = async (why: string): Promise<Result<never>> => {
    const message = `failed to provision volume on node ${nodeName}: ${why}`;
    await objects.write(say('Warning', 'ProvisioningFailed', message));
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
    ...say('Normal', 'ProvisioningSucceeded', message),
  ];
  // Fails unless the claim still selects this node.
  const key = storeKey(objectKey('PersistentVolumeClaim', claim));
  const isSame = {
    target: 'mod',
    key,
    is: '=',
    to: Number(claim.metadata.resourceVersion),
  } as const;
  return objects.write(writes, { compare: [isSame], success: [] });
}

async function remove(
  { backend, objects, volumes, reserved }: State,
  { volume, name, keepsData }: Extract<LocalStep, { type: 'remove' }>,
  { nowMs }: Moment,
): Promise<Result<unknown>> {
  const { namespace = '', name: claim = '' } = volume.spec?.claimRef ?? {};
  if (!keepsData && (await volumes.isClaimUsed(namespace, claim))) {
    return failed(new SkeinError('conflict', `a pod of this node may still use volume ${name}`));
  }
  reserved.delete(name);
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
