// Decides when a peer that others refuse was really removed: one refusal may be outdated or a lie. Pure.
//
//   linked --no link, and every peer it meets refuses it for a while as a former member--> its membership was ended
//          --the same, but refused as a stranger---------------------------------------> it is on no member list

import type { MemberVerdict } from '../../../mesh/index.ts';

/**
 * A peer concludes that it was removed after being refused for this long without any connection. Raft replicas do not
 * lag by seconds, and peers are dialled every few seconds.
 */
const CONCLUDE_AFTER_MS = 3_000;

export interface RefusalWatch {
  /**
   * Records a refusal by another peer. `isLinked` is whether this peer has any connection now. Returns undefined until
   * a conclusion is possible.
   */
  readonly onVerdict: (
    verdict: MemberVerdict,
    isLinked: boolean,
    nowMs: number,
  ) => 'ended' | 'stranger' | undefined;
}

export function createRefusalWatch(): RefusalWatch {
  const sinceMs: { ended: number | undefined; stranger: number | undefined } = {
    ended: undefined,
    stranger: undefined,
  };
  return {
    onVerdict: (verdict, isLinked, nowMs) => {
      if (verdict === 'admitted' || isLinked) {
        sinceMs.ended = undefined;
        sinceMs.stranger = undefined;
        return undefined;
      }
      const how = meaningOf(verdict.code);
      if (how === undefined) return undefined;
      sinceMs[how] ??= nowMs;
      return nowMs - sinceMs[how] >= CONCLUDE_AFTER_MS ? how : undefined;
    },
  };
}

/** Interprets the error code of a refused connection, as set in `mesh/identity/member-verification.ts`. */
function meaningOf(code: string): 'ended' | 'stranger' | undefined {
  if (code === 'forbidden') return 'ended';
  return code === 'unavailable' ? 'stranger' : undefined;
}
