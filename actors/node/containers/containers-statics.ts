// Runs static pods, whose manifests are files on this machine, and maintains their mirror pods in the API.
//
//   manifest file --> pod --> runs, with or without a quorum
//                       `--> mirror pod: the same pod as an object, written once the store has a quorum, and again if deleted

import { isDeepStrictEqual } from 'node:util';
import { ok, untilSharedWakeup, type Result } from '../../../runtime/index.ts';
import {
  allocationKey,
  mirrorTransaction,
  releaseTransaction,
  type ObjectTransaction,
} from '../../objects/scheduling/allocation.ts';
import { isMirror, isStaticUid } from '../../kinds/pod/mirror-pod.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { endOrphan } from './containers-departure.ts';
import { flushSoon } from './containers-state.ts';
import type { ContainersState, ActorContext, Statics } from './containers-state.ts';
import type { PodConfig } from './driver/pod-config.ts';
import { readStaticPods, type StaticFile, type UnreadFile } from './static/static-pod.ts';

/** How often the files are read. */
const READ_INTERVAL_MS = 5_000;

/** The initial state without static pods. Pass `isRead` as true if there are no manifest files to read. */
export const noStatics = (isRead: boolean): Statics => ({
  files: new Map(),
  pods: new Map(),
  isRead,
  isMirroring: false,
});

/** The functions of the containers actor that also handle static pods. */
export interface PodHandlers {
  readonly adopt: (state: ContainersState, pod: Stored<'Pod'>, ctx: ActorContext) => void;
  readonly gone: (
    state: ContainersState,
    pod: Stored<'Pod'>,
    uid: string,
    ctx: ActorContext,
  ) => void;
}

export function readStatics(state: ContainersState, ctx: ActorContext): void {
  ctx.run(
    async () => state.staticPods?.read() ?? ok([]),
    (outcome) => ({ type: 'statics-read', outcome }),
  );
}

/** An unreadable or invalid file ends nothing: the pods of its last valid version continue. */
export function staticsRead(
  state: ContainersState,
  outcome: Result<readonly (StaticFile | UnreadFile)[]>,
  ctx: ActorContext,
  keeping: PodHandlers,
): void {
  if (state.staticPods !== undefined)
    ctx.after('statics', untilSharedWakeup(ctx.clock, READ_INTERVAL_MS), { type: 'read-statics' });
  if (!outcome.ok) {
    ctx.log.warn('failed to read the static pod manifests; running static pods are kept', {
      why: outcome.error.message,
    });
    return;
  }
  const { statics } = state;
  // A file that was never readable may contain any of the pods, so none counts as removed until it was read.
  const isWhole = outcome.value.every((file) => 'text' in file || statics.files.has(file.name));
  // The pods found in the driver can now be compared with the manifest files.
  if (isWhole && !statics.isRead && state.found.size > 0) ctx.self.tell({ type: 'seek-orphans' });
  const names = new Set(outcome.value.map(({ name }) => name));
  for (const name of statics.files.keys()) if (!names.has(name)) statics.files.delete(name);
  for (const file of outcome.value) {
    if ('text' in file) readFile(state, file, ctx);
    else
      ctx.log.warn('failed to read a static pod manifest; its running pods are kept', { ...file });
  }
  const pods = [...statics.files.values()].flatMap((file) => file.pods);
  statics.pods = new Map(pods.map((pod) => [pod.metadata.uid, pod]));
  statics.isRead ||= isWhole;
  if (isWhole) endRemoved(state, ctx, keeping);
  for (const [uid, pod] of statics.pods) {
    if (!state.pods.has(uid) && !isAwaited(state, pod))
      keeping.adopt(state, withStatus(state, pod), ctx);
  }
  mirror(state, ctx);
}

function readFile(
  { statics, nodeName }: ContainersState,
  file: StaticFile,
  ctx: ActorContext,
): void {
  const { name, text } = file;
  const before = statics.files.get(name);
  if (isDeepStrictEqual(before?.text, text)) return;
  const read = readStaticPods(file, nodeName, ctx.clock.wallMs());
  if (!read.ok)
    ctx.log.error('ignoring an invalid static pod manifest', { why: read.error.message });
  statics.files.set(name, { text, pods: read.ok ? read.value : (before?.pods ?? []) });
}

/**
 * Whether an older version of the pod with the same name must end first. It may also come from an earlier run of this
 * peer.
 */
function isAwaited({ pods, found }: ContainersState, { metadata }: Stored<'Pod'>): boolean {
  const isSame = ({ name, namespace }: Pick<PodConfig, 'name' | 'namespace'>): boolean =>
    name === metadata.name && namespace === metadata.namespace;
  return (
    [...pods.values()].some(isSame) ||
    [...found].some(
      ([uid, { sandbox }]) =>
        uid !== metadata.uid && sandbox !== undefined && isSame(sandbox.config),
    )
  );
}

/** Ends the pods whose files were removed, even while the peer was down. */
function endRemoved(state: ContainersState, ctx: ActorContext, { adopt, gone }: PodHandlers): void {
  for (const pod of state.objects.view.podsOnNode(state.nodeName)) {
    const uid = pod.metadata.uid;
    if (!isMirror(pod) || state.statics.pods.has(uid)) continue;
    if (!state.pods.has(uid)) adopt(state, pod, ctx);
    gone(state, pod, uid, ctx);
  }
  // Static pods are defined only by their files, so no answer from the zone is needed to remove them.
  for (const [uid, found] of state.found) {
    if (isStaticUid(uid) && !state.statics.pods.has(uid)) endOrphan(state, uid, found, ctx);
  }
}

/** The pod from its file, with its last known status. */
function withStatus({ objects }: ContainersState, pod: Stored<'Pod'>): Stored<'Pod'> {
  const status = objects.view.getByUid('Pod', pod.metadata.uid)?.status;
  return status === undefined ? pod : { ...pod, status };
}

/** Creates a missing mirror pod, or deletes a wrong one. That change triggers the next step. */
function mirror(state: ContainersState, ctx: ActorContext): void {
  const { objects, statics } = state;
  const next = statics.isRead && !statics.isMirroring ? nextMirroring(state) : undefined;
  if (next === undefined) return;
  statics.isMirroring = true;
  ctx.run(
    () => objects.write(next.writes, next.also),
    (outcome) => ({ type: 'mirrored', outcome }),
  );
}

function nextMirroring(state: ContainersState): ObjectTransaction | undefined {
  const { objects, statics, store, nodeName, pods } = state;
  const record = store.view.get(allocationKey(nodeName));
  const stale = objects.view.podsOnNode(nodeName).find((pod) => {
    const uid = pod.metadata.uid;
    if (!isMirror(pod)) return false;
    // Either a user deleted the mirror pod, which does not end the static pod, or the file was removed and the pod has
    // ended.
    return statics.pods.has(uid) ? pod.metadata.deletionTimestamp !== undefined : !pods.has(uid);
  });
  if (stale !== undefined) return releaseTransaction({ pod: stale, record });
  const missing = [...statics.pods.values()].find(
    ({ metadata }) => objects.view.get('Pod', metadata.namespace, metadata.name) === undefined,
  );
  return missing === undefined ? undefined : mirrorTransaction(missing, record);
}

/** After a failure, the next check of the files tries again. */
export function mirrored(
  state: ContainersState,
  outcome: Result<unknown>,
  ctx: ActorContext,
): void {
  state.statics.isMirroring = false;
  if (outcome.ok) return mirror(state, ctx);
  ctx.log.debug('failed to sync the mirror pod of a static pod', { why: outcome.error.message });
}

/** The mirror pod of a static pod was changed or deleted, perhaps by this peer. */
export function mirrorChanged(
  state: ContainersState,
  object: Stored<'Pod'> | undefined,
  ctx: ActorContext,
): void {
  const uid = object?.metadata.uid ?? '';
  const pod = state.statics.pods.get(uid);
  if (pod !== undefined) {
    state.pods.get(uid)?.ref.tell({ type: 'pod-changed', pod: withStatus(state, pod) });
    state.dirty.add(uid);
    flushSoon(state, ctx);
  }
  mirror(state, ctx);
}
