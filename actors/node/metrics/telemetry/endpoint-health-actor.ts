// Gossips at once which local pods are not ready, until the EndpointSlices show the same. Such a hint only removes
// endpoints. After this peer starts, other peers route no connections to its pods until it knows which pods run.

import { UNREADY_LIMIT, type Mesh } from '../../../../mesh/index.ts';
import type { Actor, Context } from '../../../../runtime/index.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { isPodServed } from '../../../objects/routing/service-slices.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The most pods in the report. Beyond that the oldest are dropped, and only the store reports them. */
const PAUSED_LIMIT = 1_024;

/** A pod that never reports, for example because it was deleted meanwhile, must not block traffic to all others. */
const START_TIMEOUT_MS = 10_000;

export interface EndpointHealthOptions {
  /** The name of this peer's Node. */
  readonly node: string;
  readonly view: Pick<ObjectView, 'listLeadingTo' | 'podsOnNode' | 'watch'>;
  readonly mesh: Pick<Mesh, 'setFacts'>;
  /** Resolves when the view is up to date after a start. Before, it may lack pods. */
  readonly current: Promise<unknown>;
  /** Resolves when the container engine has listed its pods. Until then, all of them may be gone. */
  readonly engine: Promise<unknown>;
}

export type EndpointHealthMessage =
  /** Reports whether a pod on this peer is ready. */
  | { readonly type: 'serves'; readonly uid: string; readonly isServing: boolean }
  | { readonly type: 'current' }
  | { readonly type: 'listed' }
  | { readonly type: 'started' }
  /** The slices with these pods have changed. */
  | { readonly type: 'slices-changed'; readonly uids: readonly string[] };

interface EndpointHealthState extends EndpointHealthOptions {
  /** This peer's pods that are not ready, newest last, and whether the store still shows each as ready. */
  readonly paused: Map<string, boolean>;
  /** The pods that have reported since the start; undefined once the start has been announced. */
  reported: Set<string> | undefined;
  isViewCurrent: boolean;
  readonly stop: () => void;
}

export const endpointHealthActor: Actor<
  EndpointHealthMessage,
  EndpointHealthState,
  EndpointHealthOptions
> = {
  start: (options, ctx) => {
    const paused: EndpointHealthState['paused'] = new Map();
    const stop = options.view.watch(['EndpointSlice'], ({ object, previous }) => {
      const uids = [object, previous].flatMap(podsOf).filter((uid) => paused.has(uid));
      if (uids.length > 0) ctx.self.tell({ type: 'slices-changed', uids });
    });
    ctx.run(
      () => options.engine,
      () => ({ type: 'listed' }),
    );
    ctx.run(
      () => options.current,
      () => ({ type: 'current' }),
    );
    return { ...options, paused, reported: new Set(), isViewCurrent: false, stop };
  },
  receive: (state, message, ctx) => {
    const { paused, view, mesh } = state;
    if (message.type === 'started') {
      state.reported = undefined;
      mesh.setFacts({ isStarting: undefined });
      return state;
    }
    if (message.type === 'listed') {
      if (state.reported !== undefined) ctx.after('limit', START_TIMEOUT_MS, { type: 'started' });
      return state;
    }
    if (message.type === 'current') {
      state.isViewCurrent = true;
      announceStarted(state, ctx);
      return state;
    }
    if (message.type === 'serves') {
      const { uid, isServing } = message;
      if (state.reported?.has(uid) === false) {
        state.reported.add(uid);
        announceStarted(state, ctx);
      }
      if (isServing === !paused.has(uid)) return state;
      paused.delete(uid);
      if (!isServing) paused.set(uid, isPodServed(view, uid));
      for (const oldest of paused.keys()) {
        if (paused.size <= PAUSED_LIMIT) break;
        paused.delete(oldest);
      }
    } else {
      for (const uid of message.uids) if (paused.has(uid)) paused.set(uid, isPodServed(view, uid));
    }
    const unready = [...paused].filter(([, isContradicted]) => isContradicted).map(([uid]) => uid);
    const reported = unready.sort().slice(0, UNREADY_LIMIT);
    mesh.setFacts({ unready: reported.length === 0 ? undefined : reported });
    return state;
  },
  stopped: ({ stop }) => stop(),
};

const podsOf = (slice: ObjectChange['object']): readonly string[] =>
  ((slice as Stored<'EndpointSlice'> | undefined)?.endpoints ?? []).flatMap(
    ({ targetRef }) => targetRef?.uid ?? [],
  );

/** Announces the start once all local pods behind a Service have reported. The last pod's state is published first. */
function announceStarted(
  { reported, isViewCurrent, view, node }: EndpointHealthState,
  ctx: Context<EndpointHealthMessage>,
): void {
  if (reported === undefined || !isViewCurrent) return;
  const isUnreported = ({ metadata }: Stored<'Pod'>): boolean =>
    !reported.has(metadata.uid) && isPodServed(view, metadata.uid);
  if (!view.podsOnNode(node).some(isUnreported)) ctx.after('started', 0, { type: 'started' });
}
