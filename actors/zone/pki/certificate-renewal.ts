// Renews the certificates of a running peer well before they expire: membership, serving, administrator's.
//
//   waiting --two thirds of the lifetime are over, or it is invalid--> requesting --signed and stored--> waiting
//                                                                        '--refused, no signer, disk full--> retry

import type { Clock, Logger, Random, Result, Timer } from '../../../runtime/index.ts';
import { asSkeinError, failed } from '../../../runtime/index.ts';

/**
 * A certificate is renewed when this part of its lifetime is left, varied by a tenth so that the peers of a zone do
 * not ask at once.
 */
const LEFT_WHEN_RENEWED = 1 / 3;
const spread = 0.1;
/** The wall clock is read at least this often, since it may be changed and the machine may have been suspended. */
const CHECK_INTERVAL_MS = 3_600_000;
/** The pauses after failures: they double from the first to the longest, and are shorter for short-lived certificates. */
const FIRST_RETRY_MS = 1_000;
const LONGEST_RETRY_MS = 300_000;
const SHORTEST_RETRY_MS = 50;

export interface Renewable {
  /** The name for messages, such as `membership`. */
  readonly what: string;
  /** The lifetime of the present certificate, by the wall clock. */
  readonly period: () => { readonly notBeforeMs: number; readonly notAfterMs: number };
  /** Gets a new certificate, stores it and uses it. */
  readonly renew: () => Promise<Result<void>>;
}

export interface Renewing {
  /**
   * If a renewal is due, tries it at once without waiting for the backoff. Resolves when it has succeeded or failed,
   * with whether the current certificate is valid.
   */
  readonly hurry: () => Promise<boolean>;
  readonly stop: () => void;
}

/** Renews until it is stopped. A renewal that is already due starts at once. */
export function keepRenewed(
  renewable: Renewable,
  { clock, random, log }: { readonly clock: Clock; readonly random: Random; readonly log: Logger },
): Renewing {
  const { what } = renewable;
  const fraction = LEFT_WHEN_RENEWED * (1 + spread * (random.float() - 0.5));
  let timer: Timer | undefined;
  let failures = 0;
  let isStopped = false;
  let asking: Promise<void> | undefined;

  const scheduleCheck = (delayMs: number): void => {
    timer?.cancel();
    if (!isStopped) timer = clock.setTimer(delayMs, check);
  };

  /** The time until renewal is due; 0 if it is due now. */
  const leftIn = ({ notBeforeMs, notAfterMs }: ReturnType<Renewable['period']>): number => {
    const nowMs = clock.wallMs();
    const leftMs = notAfterMs - fraction * (notAfterMs - notBeforeMs) - nowMs;
    return nowMs >= notBeforeMs ? Math.max(0, leftMs) : 0;
  };

  const check = (): void => {
    const period = renewable.period();
    const { notBeforeMs, notAfterMs } = period;
    const leftMs = leftIn(period);
    if (leftMs > 0) return scheduleCheck(Math.min(leftMs, CHECK_INTERVAL_MS));
    asking ??= attempt(renewable).then((renewed) => {
      asking = undefined;
      if (isStopped) return;
      if (renewed.ok) {
        failures = 0;
        const next = renewable.period();
        log.info('renewed', { what, until: new Date(next.notAfterMs).toISOString() });
        // Wait even if the new certificate is due at once, which happens when the signer's clock is far off.
        return scheduleCheck(retryPauseMs(1, next.notAfterMs - next.notBeforeMs, random));
      }
      failures += 1;
      const { code, message } = renewed.error;
      log.warn('failed to renew a certificate; retrying', { what, failures, code, why: message });
      scheduleCheck(retryPauseMs(failures, notAfterMs - notBeforeMs, random));
    });
  };

  check();
  return {
    hurry: async () => {
      check();
      await asking;
      return leftIn(renewable.period()) > 0;
    },
    stop: () => {
      isStopped = true;
      timer?.cancel();
    },
  };
}

/**
 * The pause before attempt number `failures` + 1 for a certificate with this lifetime, between half and one and a half
 * times the nominal one.
 */
function retryPauseMs(failures: number, lifetimeMs: number, random: Random): number {
  const longestMs = Math.max(SHORTEST_RETRY_MS, Math.min(LONGEST_RETRY_MS, lifetimeMs / 20));
  const nominalMs = Math.min(longestMs, FIRST_RETRY_MS * 2 ** Math.min(failures - 1, 16));
  return nominalMs * (0.5 + random.float());
}

const attempt = (renewable: Renewable): Promise<Result<void>> =>
  renewable.renew().catch((error: unknown) => failed(asSkeinError(error)));
