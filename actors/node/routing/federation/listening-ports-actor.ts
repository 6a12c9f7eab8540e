// The actor that records the listening ports of this machine's pods behind a virtual IP in a spread namespace, so that
// other zones reach ports that nothing declares.

import { ok, type Actor, type Context } from '../../../../runtime/index.ts';
import { wantsVirtualIp } from '../../../kinds/core/service-annotations.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { LISTENING, withListeningPorts } from '../../../kinds/pod/listening-ports.ts';
import type { ListeningPort } from '../../../kinds/pod/listening-ports.ts';
import { withCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import type { Objects } from '../../../objects/objects.ts';
import { SERVICE_LABEL } from '../../../objects/routing/service-slices.ts';

/** A program opens most of its ports soon after its start. */
const STARTING = { forMs: 60_000, intervalMs: 1_000 } as const;
const READ_INTERVAL_MS = 10_000;

export interface ListeningPortsOptions {
  readonly node: string;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly isSpread: (namespace: string) => boolean;
  readonly readPorts: (podUid: string) => Promise<readonly ListeningPort[]>;
}

export interface ListeningPortsMessage {
  readonly type: 'check' | 'checked';
}

interface Observed {
  readonly firstMs: number;
  readonly dueMs: number;
}

interface ListeningPortsState extends ListeningPortsOptions {
  readonly stop: () => void;
  /** By uid. */
  observed: ReadonlyMap<string, Observed>;
  isReading: boolean;
}

function observedPods({
  node,
  objects: { view },
  isSpread,
}: ListeningPortsOptions): readonly Stored<'Pod'>[] {
  const hasVirtualIp = ({ metadata: { namespace, uid } }: Stored<'Pod'>): boolean =>
    view.listLeadingTo('EndpointSlice', { pod: uid }).some(({ metadata }) => {
      const service = view.get('Service', namespace, metadata.labels?.[SERVICE_LABEL] ?? '');
      return service !== undefined && wantsVirtualIp(service);
    });
  return view
    .podsOnNode(node)
    .filter((pod) => isSpread(pod.metadata.namespace) && hasVirtualIp(pod));
}

/** A write that fails is repeated with the next reading. */
async function recordPorts(
  { objects, readPorts }: ListeningPortsOptions,
  uid: string,
  nowMs: number,
): Promise<void> {
  const found = await readPorts(uid);
  const pod = objects.view.getByUid('Pod', uid);
  const value = pod && withListeningPorts(pod, found);
  if (pod === undefined || value === undefined) return;
  const condition = { type: LISTENING, status: 'True', message: value };
  const conditions = [...withCondition(pod.status?.conditions, condition, timestamp(nowMs))];
  const object = { ...pod, status: { ...pod.status, conditions } };
  await objects.write([{ type: 'update', kind: 'Pod', object }]);
}

function check(state: ListeningPortsState, ctx: Context<ListeningPortsMessage>): void {
  const nowMs = ctx.clock.monotonicMs();
  const observed = new Map<string, Observed>();
  const due: string[] = [];
  let nextMs = nowMs + READ_INTERVAL_MS;
  for (const { metadata } of observedPods(state)) {
    const known = state.observed.get(metadata.uid);
    const firstMs = known?.firstMs ?? nowMs;
    let dueMs = known?.dueMs ?? nowMs;
    if (dueMs <= nowMs) {
      due.push(metadata.uid);
      dueMs = nowMs + (nowMs - firstMs < STARTING.forMs ? STARTING.intervalMs : READ_INTERVAL_MS);
    }
    observed.set(metadata.uid, { firstMs, dueMs });
    nextMs = Math.min(nextMs, dueMs);
  }
  state.observed = observed;
  if (due.length === 0) return ctx.after('check', nextMs - nowMs, { type: 'check' });
  state.isReading = true;
  ctx.run(
    async () => {
      for (const uid of due) await recordPorts(state, uid, ctx.clock.wallMs());
      return ok(undefined);
    },
    () => ({ type: 'checked' }),
  );
}

export const listeningPortsActor: Actor<
  ListeningPortsMessage,
  ListeningPortsState,
  ListeningPortsOptions
> = {
  start: (options, ctx) => {
    const { node, objects, isSpread } = options;
    ctx.self.tell({ type: 'check' });
    const stop = objects.view.watch(['Pod'], ({ key, object }) => {
      const isHere = (object as Stored<'Pod'> | undefined)?.spec?.nodeName === node;
      if (isHere && isSpread(key.namespace)) ctx.self.tell({ type: 'check' });
    });
    return { ...options, stop, observed: new Map(), isReading: false };
  },
  receive: (state, { type }, ctx) => {
    if (type === 'checked') state.isReading = false;
    if (!state.isReading) check(state, ctx);
    return state;
  },
  stopped: ({ stop }) => stop(),
};
