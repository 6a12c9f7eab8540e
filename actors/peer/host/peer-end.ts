// The end of a peer on a real machine: by a failure, by the end of its membership, or because it left.

import { SkeinError, failed } from '../../../runtime/index.ts';
import { leaveZone } from '../leaving.ts';
import type { PeerParts } from '../../resources/peer-parts.ts';
import type { Peer } from '../peer.ts';
import type { Prepared } from './host-preparation.ts';

export interface PeerEnd {
  /** Resolves with the cause, or with undefined after the peer has left. */
  readonly ended: Promise<Error | undefined>;
  readonly end: (error: Error | undefined) => void;
  /** Aborted by `fail`, which cancels a start that is under way. */
  readonly failing: AbortSignal;
  readonly fail: (error: Error) => void;
  /** Whether the peer is no member any more, so that its pods must end with it. */
  readonly isOver: () => boolean;
  readonly isLeaving: () => boolean;
  /** Stores in the data directory that the membership is over, and then fails. */
  readonly endMembership: (why: Error) => Promise<void>;
  /** Drains the node and leaves the zone. */
  readonly leave: (
    deps: PeerParts,
    api: Peer['gateway'],
    leavesData: boolean,
  ) => ReturnType<typeof leaveZone>;
}

/** How long API requests in progress may still take when the peer stops. */
export const CLOSE_GRACE_MS = 2_000;

export function createPeerEnd({ options, clock, credentials, crashRecord }: Prepared): PeerEnd {
  let end: PeerEnd['end'] = () => undefined;
  const ended = new Promise<Error | undefined>((resolve) => (end = resolve));
  const failing = new AbortController();
  const membership: { isLeaving: boolean; isOver: boolean } = { isLeaving: false, isOver: false };
  const fail: PeerEnd['fail'] = (error) => {
    end(error);
    failing.abort();
  };
  const endMembership: PeerEnd['endMembership'] = async (why) => {
    membership.isOver = true;
    await credentials
      .change((before) => ({ ...before, ended: why.message }))
      .catch((error: unknown) =>
        options.log.warn('failed to record the end of the membership', { why: String(error) }),
      );
    fail(why);
  };
  const { name } = credentials.current();
  const leave: PeerEnd['leave'] = async (deps, api, leavesData) => {
    if (crashRecord.safeMode !== undefined) {
      const sentence = `${name} is in safe mode and cannot stop its pods: use skein peers remove`;
      return failed(new SkeinError('unavailable', sentence));
    }
    membership.isLeaving = true;
    const left = await leaveZone(name, deps, api, clock, leavesData);
    membership.isLeaving = left.ok;
    if (!left.ok) return left;
    await credentials.end();
    membership.isOver = true;
    // The answer to the request must be sent before the peer ends.
    clock.setTimer(CLOSE_GRACE_MS, () => end(undefined));
    return left;
  };

  const isOver = () => membership.isOver;
  const isLeaving = () => membership.isLeaving;
  return { ended, end, failing: failing.signal, fail, isOver, isLeaving, endMembership, leave };
}
