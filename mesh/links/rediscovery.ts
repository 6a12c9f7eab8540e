// Finds the others again after a move: by asking where a person said that one of them is, and on this machine itself.
//
// The address book has where everybody was. When all moved at once that leads nowhere, so an address that was given at the
// start is asked, again and again while there is no link to anybody, who is there; all others are known through that one.

import { SkeinError } from '../../runtime/index.ts';
import type { Result } from '../../runtime/index.ts';
import type { FoundMember } from './found-member.ts';
import { met } from './known-addresses.ts';
import { timeLinks, waysOf } from './link-policy.ts';
import { openSync } from '../membership/member-sync.ts';
import type { MeshContext, MeshState } from '../mesh-state.ts';

/** Asks, if this peer has a link to nobody. */
export function lookForMember(state: MeshState, ctx: MeshContext): void {
  const { findMember, links } = state;
  if (findMember === undefined || state.isAsking || links.partners.size() > 0) return;
  state.isAsking = true;
  ctx.run(findMember, (outcome) => ({ type: 'found', outcome }));
}

export function onFound(state: MeshState, outcome: Result<FoundMember>, ctx: MeshContext): void {
  state.isAsking = false;
  const { transport, links, addresses } = state;
  if (!outcome.ok || outcome.value.peer === transport.self) {
    const error = outcome.ok
      ? new SkeinError('invalid', `${outcome.value.address} is the address of this peer itself`)
      : outcome.error;
    if (error.message !== state.whyNotFound) {
      ctx.log.warn('no member found at the address to join', { why: error.message });
    }
    state.whyNotFound = error.message;
    return;
  }
  const { peer, address } = outcome.value;
  if (state.isRevoked(peer) || links.up.has(peer)) return;
  ctx.log.info('a member is found at the address to join', { peer, address });
  const known = addresses.get(peer) ?? { peer, addresses: [], workedMs: {}, seenMs: 0 };
  addresses.set(peer, met(known, address, ctx.clock.wallMs()));
  state.book.changed(addresses);
  if (!state.membership.living.has(peer)) links.missing.add(peer);
  if (!links.kept.has(peer)) transport.reach(peer, waysOf(state, peer));
  openSync(state, peer);
  timeLinks(state, ctx);
}
