// Forwards membership updates: at once when they arrive, then at a steady pace while any are pending.

import { CLAIMS_PER_MESSAGE } from '../gossip-message.ts';
import type { MemberUpdate } from './member-claim.ts';
import { gossipPartners, schedule, sendQuick } from '../mesh-state.ts';
import type { MeshContext, MeshState } from '../mesh-state.ts';

/** A few updates are sent as a datagram; many updates, as when many peers join, are sent in frames. */
const UPDATES_PER_ROUND = { count: CLAIMS_PER_MESSAGE, bytes: 16_384 };

export function scheduleUpdates(state: MeshState, ctx: MeshContext): void {
  if (state.isGossipScheduled) return;
  state.isGossipScheduled = true;
  schedule(ctx, 'updates', 0);
}

export function sendUpdates(state: MeshState, ctx: MeshContext): void {
  state.isGossipScheduled = false;
  if (state.dissemination.isEmpty()) return;
  const size = state.membership.size();
  const { gossipFanout, gossipIntervalMs } = state.timing;
  for (const peer of gossipPartners(state, gossipFanout, ctx)) {
    const updates: readonly MemberUpdate[] = state.dissemination.take(size, UPDATES_PER_ROUND);
    if (updates.length > 0) sendQuick(state, peer, { type: 'updates', updates });
  }
  if (state.dissemination.isEmpty()) return;
  state.isGossipScheduled = true;
  schedule(ctx, 'updates', gossipIntervalMs * (1 + state.lag.steps()));
}
