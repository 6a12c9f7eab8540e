// The actor that adjusts the Node's allocatable memory and the limit of the pods' cgroup to the size of the zone's
// state.

import type { Store } from '../../../../consensus/index.ts';
import {
  untilSharedWakeup,
  type Actor,
  type Context,
  type Result,
} from '../../../../runtime/index.ts';
import { podRequests } from '../../../kinds/pod/pod-requests.ts';
import { isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import { quantityUnits } from '../../../values/quantity.ts';
import type { Objects } from '../../../objects/objects.ts';
import { allocatableMemory, memoryBudget, type MemoryBudget } from './memory-reservation.ts';
import type { Machine } from './node-object.ts';

const CHECK_INTERVAL_MS = 10_000;

export interface ReservationOptions {
  readonly name: string;
  readonly store: Pick<Store, 'status'>;
  readonly objects: Pick<Objects, 'view' | 'write'>;
  readonly machine: {
    readonly description: Pick<Machine, 'capacity' | 'allocatable'>;
    /** Absent where the peer cannot set limits. */
    readonly enforceMemory?: (budget: MemoryBudget) => Promise<void>;
  };
}

type ReservationMessage =
  | { readonly type: 'check' }
  | { readonly type: 'enforced'; readonly outcome: Result<void> }
  | { readonly type: 'written' };

interface ReservationState extends ReservationOptions {
  /** Whether the last attempt to set the limit failed, which is logged once. */
  readonly hasFailed: boolean;
}

function check(state: ReservationState, ctx: Context<ReservationMessage>): void {
  const { name, store, objects, machine } = state;
  const { description, enforceMemory } = machine;
  const { stateBytes = 0 } = store.status();
  const node = objects.view.get('Node', '', name);
  const current = node?.status?.allocatable?.['memory'];
  const memory = allocatableMemory(description, stateBytes, current);
  if (node !== undefined && memory !== current) {
    const status = { ...node.status, allocatable: { ...node.status?.allocatable, memory } };
    // A write that fails is repeated by the next check.
    ctx.run(
      () => objects.write([{ type: 'update', kind: 'Node', object: { ...node, status } }]),
      () => ({ type: 'written' }),
    );
  }
  if (enforceMemory === undefined) return;
  const requestedBytes = objects.view
    .podsOnNode(name)
    .filter((pod) => !isPodTerminal(pod))
    .reduce((sum, pod) => sum + podRequests(pod).memoryBytes, 0);
  const capacityBytes = quantityUnits(description.capacity.memory);
  ctx.run(
    () => enforceMemory(memoryBudget(capacityBytes, quantityUnits(memory), requestedBytes)),
    (outcome) => ({ type: 'enforced', outcome }),
  );
}

export const reservationActor: Actor<ReservationMessage, ReservationState, ReservationOptions> = {
  start: (options, ctx) => {
    ctx.self.tell({ type: 'check' });
    return { ...options, hasFailed: false };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'check') {
      ctx.after('check', untilSharedWakeup(ctx.clock, CHECK_INTERVAL_MS), message);
      check(state, ctx);
    }
    if (message.type !== 'enforced') return state;
    const { outcome } = message;
    if (!outcome.ok && !state.hasFailed) {
      ctx.log.warn("cannot limit the memory of the pods' cgroup", { why: outcome.error.message });
    }
    return { ...state, hasFailed: !outcome.ok };
  },
};
