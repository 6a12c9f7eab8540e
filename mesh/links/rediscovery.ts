// Rediscovers the other peers after a move: at an address that a user gave, and on this machine itself.
//
// The address book has only old addresses, which are useless if all peers moved at once. So while there is no link, the
// address given at startup is asked repeatedly for its identity. All other peers are then found through that one.

import { SkeinError, type Result } from '../../runtime/index.ts';
import type { FoundMember } from './found-member.ts';
import { withOpenedLink } from './known-addresses.ts';
import { timeLinks, dialAddressesOf } from './link-policy.ts';
import { openSync } from '../membership/member-sync.ts';
import type { MeshContext, MeshState } from '../mesh-state.ts';

/** Looks up the member at the user-supplied address, if this peer has no links. */
export function searchForMember(state: MeshState, ctx: MeshContext): void {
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
      ctx.log.warn('no member found at the join address', { why: error.message });
    }
    state.whyNotFound = error.message;
    return;
  }
  const { peer, address } = outcome.value;
  if (state.isRevoked(peer) || links.up.has(peer)) return;
  ctx.log.info('found a member at the join address', { peer, address });
  const known = addresses.get(peer) ?? { peer, addresses: [], workedMs: {}, seenMs: 0 };
  addresses.set(peer, withOpenedLink(known, address, ctx.clock.wallMs()));
  state.book.changed(addresses);
  if (!state.membership.living.has(peer)) links.missing.add(peer);
  if (!links.kept.has(peer)) transport.reach(peer, dialAddressesOf(state, peer));
  openSync(state, peer);
  timeLinks(state, ctx);
}
