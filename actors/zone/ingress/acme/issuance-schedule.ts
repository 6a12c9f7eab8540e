// Decides when a certificate is ordered next, and when its renewal information (ARI, RFC 9773) is read. Pure.

import { requestedWaitMs, type SkeinError } from '../../../../runtime/index.ts';
import type { RenewalWindow } from './acme-client.ts';
import type { AcmeRequest } from './certificate-requests.ts';

/** The backoff after a failure. Authorities rate-limit clients that ask too often. */
const RETRY_MS = 60_000;
const RETRY_LIMIT_MS = 6 * 3_600_000;
/** How often renewal information is read, unless the authority names another interval. */
const RENEWAL_INFO_INTERVAL_MS = 6 * 3_600_000;
/** Keeps an authority that wants each new certificate renewed at once from causing a loop. */
const EARLY_RENEWAL_INTERVAL_MS = 3_600_000;

/** What the duty remembers of one request. All times are by the monotonic clock. */
export interface IssuanceRecord {
  /** The request's trigger when the record was written. With another trigger, only `heldUntilMs` still applies. */
  readonly trigger: string;
  readonly failures: number;
  readonly retryAtMs: number;
  /** The end of the authority's Retry-After. */
  readonly heldUntilMs: number;
  readonly checkAtMs: number;
  /** The window that the authority suggests for a certificate, and the time that was chosen in it. */
  readonly renewal?: {
    readonly certificate: string;
    readonly startMs: number;
    readonly atMs: number;
  };
}

export function recordFor(
  { trigger }: AcmeRequest,
  last: IssuanceRecord | undefined,
): IssuanceRecord {
  if (last?.trigger === trigger) return last;
  const heldUntilMs = last?.heldUntilMs ?? 0;
  return { trigger, failures: 0, retryAtMs: heldUntilMs, heldUntilMs, checkAtMs: heldUntilMs };
}

export interface IssuanceStep {
  readonly action: 'order' | 'check';
  readonly atMs: number;
}

export function nextStep(
  { isDue, certificate }: AcmeRequest,
  { retryAtMs, checkAtMs, renewal }: IssuanceRecord,
  nowMs: number,
): IssuanceStep {
  if (isDue) return { action: 'order', atMs: retryAtMs };
  const suggestedMs =
    renewal !== undefined && renewal.certificate === certificate ? renewal.atMs : Infinity;
  const orderAtMs = Math.max(suggestedMs, retryAtMs);
  return orderAtMs <= Math.max(nowMs, checkAtMs)
    ? { action: 'order', atMs: orderAtMs }
    : { action: 'check', atMs: checkAtMs };
}

export function afterOrder(
  record: IssuanceRecord,
  { isDue }: AcmeRequest,
  error: SkeinError | undefined,
  nowMs: number,
): IssuanceRecord {
  if (error === undefined) {
    const checkAtMs = isDue ? nowMs : nowMs + EARLY_RENEWAL_INTERVAL_MS;
    return { trigger: record.trigger, failures: 0, retryAtMs: 0, heldUntilMs: 0, checkAtMs };
  }
  const heldUntilMs = nowMs + requestedWaitMs(error);
  const backoffMs = Math.min(RETRY_LIMIT_MS, RETRY_MS * 2 ** record.failures);
  const retryAtMs = Math.max(heldUntilMs, nowMs + backoffMs);
  return { ...record, failures: record.failures + 1, retryAtMs, heldUntilMs };
}

/** `window` is undefined if the authority gave none. `fraction` is random, so that clients do not renew together. */
export function afterCheck(
  record: IssuanceRecord,
  { certificate = '' }: AcmeRequest,
  window: RenewalWindow | undefined,
  now: { readonly wallMs: number; readonly monotonicMs: number },
  fraction: number,
): IssuanceRecord {
  const intervalMs = Math.max(RETRY_MS, window?.retryAfterMs || RENEWAL_INFO_INTERVAL_MS);
  const checked = { ...record, checkAtMs: now.monotonicMs + intervalMs };
  if (window === undefined) return checked;
  const { startMs, endMs } = window;
  const { renewal } = record;
  if (renewal?.certificate === certificate && renewal.startMs === startMs) return checked;
  const atMs = now.monotonicMs + startMs + fraction * (endMs - startMs) - now.wallMs;
  return { ...checked, renewal: { certificate, startMs, atMs } };
}
