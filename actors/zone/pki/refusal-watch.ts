// Decides when a peer that others refuse was really removed: one refusal may be outdated or a lie. Pure.
//
//   linked --no link, and every peer it meets refuses it for a while as a former member--> its membership was ended
//          --the same, but refused as a stranger---------------------------------------> it is on no member list

import type { MemberVerdict } from '../../../mesh/index.ts';

/**
 * A peer was removed if it is refused for this long without any link. No replica is behind for seconds, and peers are
 * dialled every few seconds.
 */
const CONCLUDE_AFTER_MS = 3_000;

export interface RefusalWatch {
  /** `isLinked` says whether this peer has any link now. Undefined while there is nothing to conclude. */
  readonly heard: (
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
    heard: (verdict, isLinked, nowMs) => {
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

/** The codes are those of member-judgement.ts. */
function meaningOf(code: string): 'ended' | 'stranger' | undefined {
  if (code === 'forbidden') return 'ended';
  return code === 'unavailable' ? 'stranger' : undefined;
}
