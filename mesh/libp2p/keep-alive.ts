// Decides when a link needs a keep-alive and when an unused link is closed. Pure.

import type { PeerId } from '../transport.ts';

/** How often links are checked. */
export const CHECK_INTERVAL_MS = 1_000;

/** An echo is requested on a link that is in use and has received nothing for this long. */
const ECHO_AFTER_MS = 3_000;

/**
 * The echo interval for a link that was not used since it last received anything. Most links of an idle cluster carry
 * only echoes. If the whole path breaks, the next unanswered probe uses the link, which makes the shorter interval
 * apply.
 */
const IDLE_ECHO_AFTER_MS = 15_000;

/**
 * A link that receives nothing for this long after an echo request is dead: packets are lost, and no socket reports an
 * error. Another path is then searched for. A busy peer pauses for less than this.
 */
const ECHO_TIMEOUT_MS = 3_000;

/** An on-demand link, which neither side keeps permanently, is closed after this long without use. */
export const IDLE_TIMEOUT_MS = 60_000;

/** The most on-demand links; beyond this number, the least recently used links are closed first. */
export const ON_DEMAND_LIMIT = 128;

/** Even when there are too many links, links that were used within this time stay open. */
const CROWDED_IDLE_TIMEOUT_MS = 2_000;

/** After asking whether a link may be closed, a side waits this long before it asks again. */
const CLOSE_RETRY_MS = 10_000;

export interface CheckedLink {
  readonly peer: PeerId;
  /** Whether this peer keeps the link open permanently. */
  readonly isKept: boolean;
  /** Whether a byte stream is using the link right now. */
  readonly isBusy: boolean;
  /** When the other side last sent or accepted anything. */
  readonly receivedMs: number;
  /** When an echo was last requested. */
  readonly echoedMs: number;
  /** When the link was last used in either direction. */
  readonly usedMs: number;
  /** When the other side was last asked whether the link may be closed. */
  readonly askedMs: number;
}

export type LinkAction =
  | { readonly type: 'echo'; readonly peer: PeerId }
  | { readonly type: 'lost'; readonly peer: PeerId; readonly silentMs: number }
  /** Asks the other side to close the link. The other side agrees if it has not used the link for `unusedMs` either. */
  | { readonly type: 'ask-end'; readonly peer: PeerId; readonly unusedMs: number };

/** Decides what to do for these links now. */
export function planLinkActions(
  links: readonly CheckedLink[],
  nowMs: number,
): readonly LinkAction[] {
  const care: LinkAction[] = [];
  for (const { peer, receivedMs, echoedMs, usedMs, isBusy } of links) {
    const idleMs = nowMs - receivedMs;
    // A link is given up only after an echo was requested, so that a peer that resumes after a freeze does not drop all
    // its links.
    if (echoedMs > receivedMs) {
      if (nowMs - echoedMs >= ECHO_TIMEOUT_MS) care.push({ type: 'lost', peer, silentMs: idleMs });
    } else if (idleMs >= (isBusy || usedMs > receivedMs ? ECHO_AFTER_MS : IDLE_ECHO_AFTER_MS)) {
      care.push({ type: 'echo', peer });
    }
  }
  const onDemand = links
    .filter(({ isKept, isBusy }) => !isKept && !isBusy)
    .sort((a, b) => a.usedMs - b.usedMs);
  const tooMany = onDemand.length - ON_DEMAND_LIMIT;
  onDemand.forEach(({ peer, usedMs, askedMs }, i) => {
    const unusedMs = i < tooMany ? CROWDED_IDLE_TIMEOUT_MS : IDLE_TIMEOUT_MS;
    if (nowMs - usedMs < unusedMs || nowMs - askedMs < CLOSE_RETRY_MS) return;
    care.push({ type: 'ask-end', peer, unusedMs });
  });
  return care;
}

type Silence = Pick<CheckedLink, 'receivedMs' | 'echoedMs'>;

/**
 * Time during which this process was paused does not count as silence of the other side. Timestamps from within the
 * pause are not moved into the future.
 */
export const excused = (link: Silence, pausedMs: number, nowMs: number): Silence => ({
  receivedMs: Math.min(nowMs, link.receivedMs + pausedMs),
  echoedMs: Math.min(nowMs, link.echoedMs + pausedMs),
});

/** Whether this side agrees that an unused link is closed. */
export function mayEnd(
  { isKept, isBusy, usedMs }: CheckedLink,
  unusedMs: number,
  nowMs: number,
): boolean {
  return !isKept && !isBusy && nowMs - usedMs >= unusedMs;
}
