// Keeps one usable link per peer: when both peers dial at once, both pick the same surviving link. Pure.
//
//   none --dial--> dialling --hello sent--> greeting --admitted both, lanes open--> up
//     \                 \                      |  its hello meets ours: the smaller id's dial wins
//      \---- inbound hello accepted -----------+--------------------------------------> up
//
// An inbound hello means that the other side has no link. If this side still has one, it is stale and gets replaced.
// There are two exceptions: a very young link, whose hello crossed with this one, and a relayed link, which gives way
// to a direct one in any case.

import type { PeerId } from '../transport.ts';

/** A link younger than this is not replaced: the hello was probably sent before the link was known. */
const CROSSING_MS = 2_000;

export interface LinkView {
  readonly self: PeerId;
  readonly remote: PeerId;
  /** When the present link became usable; undefined when there is none. */
  readonly upSinceMs: number | undefined;
  /** The present link is relayed, and the hello came over a direct connection. */
  readonly isBetter: boolean;
  /** This side has sent a hello on its own outgoing connection and waits for the reply. */
  readonly isGreeting: boolean;
  readonly nowMs: number;
}

/** Decides whether to accept an incoming hello. */
export function decideHello(view: LinkView): 'accept' | 'crossed' {
  if (!view.isBetter && view.upSinceMs !== undefined && view.nowMs - view.upSinceMs < CROSSING_MS)
    return 'crossed';
  if (view.isGreeting && view.self < view.remote) return 'crossed';
  return 'accept';
}
