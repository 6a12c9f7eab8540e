// Checks that the example answers at every peer and from every pod.

import { text } from 'node:stream/consumers';
import { sendHttpRequest } from '../../../runtime/index.ts';
import type { Client } from '../../client/client.ts';
import { refused, asFailure } from '../../shell/failure.ts';
import type { PeerStatus } from '../../../actors/index.ts';
import { SYSTEM_PORTS } from '../../client/command-ports.ts';
import { waitFor } from '../../client/waiting.ts';

/** How often the peers are asked again. */
const POLL_INTERVAL_MS = 100;
const RESPONSE_TIMEOUT_MS = 2_000;

/** Returns the body of one answer. */
export async function ask(address: string, timeoutMs = RESPONSE_TIMEOUT_MS): Promise<string> {
  const options = { agent: false, signal: AbortSignal.timeout(timeoutMs) };
  return text(await sendHttpRequest(new URL(`http://${address}/`), options));
}

export interface CheckOptions {
  readonly timeoutMs: number;
  readonly interrupted: AbortSignal;
}

/** Any error is retried, because a Service that is starting refuses and resets connections. */
async function repeatUntil<T>(
  what: string,
  { timeoutMs, interrupted }: CheckOptions,
  attempt: () => Promise<T | undefined>,
): Promise<T> {
  let lastError = '';
  const read = (): Promise<T | undefined> =>
    attempt().catch((error: unknown) => {
      lastError = `: ${asFailure(error).message}`;
      return undefined;
    });
  const silent = { clock: SYSTEM_PORTS.clock, note: () => undefined };
  const found = await waitFor(silent, interrupted, read, {
    until: (value) => value !== undefined,
    timeoutMs,
    intervalMs: POLL_INTERVAL_MS,
  });
  if (found !== undefined) return found;
  throw refused(`Timed out after ${timeoutMs / 1_000} s waiting for ${what}${lastError}.`);
}

/** The address of the Service at this peer, once the Service has `endpoints` ready endpoints. */
export const frontendOf = (
  client: Client,
  service: string,
  endpoints: number,
  options: CheckOptions,
): Promise<PeerStatus['status']['fronts'][number]> =>
  repeatUntil(`a frontend of ${service} with ${endpoints} endpoints`, options, async () => {
    const { status } = await client.api.peerStatuses.get('self');
    return status.fronts.find(
      (frontend) => frontend.service === service && frontend.endpoints >= endpoints,
    );
  });

/** Resolves with one answer from each of `count` pods. */
export function responsesOf(
  address: string,
  count: number,
  options: CheckOptions,
): Promise<readonly string[]> {
  const seen = new Set<string>();
  return repeatUntil(`answers from ${count} pods at ${address}`, options, async () => {
    for (let request = 0; request < count; request++) seen.add((await ask(address)).trim());
    return seen.size >= count ? [...seen].sort() : undefined;
  });
}
