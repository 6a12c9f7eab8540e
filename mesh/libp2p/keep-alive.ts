// Decides when a link needs a keep-alive and when an unused one is closed. Pure.

import type { PeerId } from '../transport.ts';

/** How often links are checked. */
export const CHECK_INTERVAL_MS = 1_000;

/** A link that is in use and was silent for this long is asked for an echo. */
const ECHO_AFTER_MS = 3_000;

/**
 * The same for one that was not used since it was last heard. Most links of an idle cluster carry nothing but echoes.
 * Where the whole path breaks, the next probe that gets no answer uses the link.
 */
const IDLE_ECHO_AFTER_MS = 15_000;

/**
 * A link that stays silent for this long after that is dead: packets are lost on the way, and no socket reports it.
 * Another path is then looked for. A busy peer pauses for less than this.
 */
const ECHO_TIMEOUT_MS = 3_000;

/** A link that neither side wants to keep is closed after this long without use. */
export const IDLE_TIMEOUT_MS = 60_000;

/** The most links that nobody wants to keep; beyond that, those unused for longest are closed first. */
export const ON_DEMAND_LIMIT = 128;

/** Even when there are too many links, those used within this time stay. */
const CROWDED_IDLE_TIMEOUT_MS = 2_000;

/** After asking whether a link may be closed, a side waits this long before it asks again. */
const CLOSE_RETRY_MS = 10_000;

export interface CheckedLink {
  readonly peer: PeerId;
  /** Whether this peer wants to keep the link. */
  readonly isKept: boolean;
  /** Whether a byte stream is using it right now. */
  readonly isBusy: boolean;
  /** When the other side last sent or accepted anything. */
  readonly heardMs: number;
  /** When an echo was last requested. */
  readonly echoedMs: number;
  /** When it was last used in either direction. */
  readonly usedMs: number;
  /** When the other side was last asked whether the link may be closed. */
  readonly askedMs: number;
}

export type LinkAction =
  | { readonly type: 'echo'; readonly peer: PeerId }
  | { readonly type: 'lost'; readonly peer: PeerId; readonly silentMs: number }
  /** Asks the other side to close the link, which it does if it has not used it for this long either. */
  | { readonly type: 'ask-end'; readonly peer: PeerId; readonly unusedMs: number };

/** Decides what to do for these links now. */
export function planLinkActions(
  links: readonly CheckedLink[],
  nowMs: number,
): readonly LinkAction[] {
  const care: LinkAction[] = [];
  for (const { peer, heardMs, echoedMs, usedMs, isBusy } of links) {
    const idleMs = nowMs - heardMs;
    // A link is given up only after an echo was requested. A peer that wakes up from a freeze must not consider all
    // others dead.
    if (echoedMs > heardMs) {
      if (nowMs - echoedMs >= ECHO_TIMEOUT_MS) care.push({ type: 'lost', peer, silentMs: idleMs });
    } else if (idleMs >= (isBusy || usedMs > heardMs ? ECHO_AFTER_MS : IDLE_ECHO_AFTER_MS)) {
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

type Silence = Pick<CheckedLink, 'heardMs' | 'echoedMs'>;

/**
 * Time during which this process was paused does not count as silence of the other side. Timestamps from within the
 * pause are not moved into the future.
 */
export const excused = (link: Silence, pausedMs: number, nowMs: number): Silence => ({
  heardMs: Math.min(nowMs, link.heardMs + pausedMs),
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
