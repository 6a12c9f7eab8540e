// Node-pressure eviction: ends the pod that the pressure actor has chosen.

import { queueEvent } from './containers-events.ts';
import type { ActorContext, ContainersState } from './containers-state.ts';
import { EVICTED } from './pressure/eviction-message.ts';
import type { Victim } from './pressure/reclaim.ts';

/** The pod fails here but stays in the store, and its controller replaces it. */
export function evict(
  state: ContainersState,
  { uid, graceMs, message, isOwnFault = false }: Victim,
  ctx: ActorContext,
): void {
  const event = { type: 'Warning', reason: EVICTED, message, container: '' } as const;
  queueEvent(state, uid, event, ctx);
  const failure = { reason: EVICTED, message, isOwnFault };
  state.pods.get(uid)?.ref.tell({ type: 'happened', event: { type: 'end', graceMs, failure } });
}
