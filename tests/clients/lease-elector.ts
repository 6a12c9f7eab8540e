// Leader election on a Lease as client-go does it, on the API of @kubernetes/client-node, which has none of its own.

import { CoordinationV1Api, V1MicroTime } from '@kubernetes/client-node';
import type { KubeConfig, V1Lease } from '@kubernetes/client-node';
import { setTimeout as delay } from 'node:timers/promises';

export interface ElectionTiming {
  /** A lease that nobody renewed for so long may be taken. */
  readonly leaseMs: number;
  /** A holder that could not renew for this long gives up. Shorter than the lease. */
  readonly renewMs: number;
  readonly retryMs: number;
}

/** A time in which a candidate held the lease, by this machine's clock. */
export interface Term {
  readonly identity: string;
  readonly fromMs: number;
  /** Undefined while it lasts. */
  untilMs?: number;
}

/** Takes part in the election until `signal` aborts. Calls `onTerm` at the start of each term that it wins. */
export async function takePart(
  config: KubeConfig,
  place: { readonly namespace: string; readonly name: string; readonly identity: string },
  timing: ElectionTiming,
  onTerm: (term: Term) => void,
  signal: AbortSignal,
): Promise<void> {
  const { namespace, name, identity } = place;
  const api = config.makeApiClient(CoordinationV1Api);
  /** When the lease was last seen to change, by the local clock. Other clocks are not compared. */
  let seen: { readonly version: string | undefined; readonly atMs: number } | undefined;
  let term: Term | undefined;
  let renewedMs = 0;

  const attempt = async (): Promise<boolean> => {
    const nowMs = performance.now();
    const spec = {
      holderIdentity: identity,
      leaseDurationSeconds: Math.ceil(timing.leaseMs / 1_000),
      renewTime: new V1MicroTime(),
    };
    const old: V1Lease | undefined = await api
      .readNamespacedLease({ namespace, name })
      .catch((error: { code?: number }) => {
        if (error.code === 404) return undefined;
        throw error;
      });
    if (old === undefined) {
      await api.createNamespacedLease({ namespace, body: { metadata: { name }, spec } });
    } else {
      const version = old.metadata?.resourceVersion;
      // Counted from the response, because the lease may have changed while the request was in flight.
      if (seen?.version !== version) seen = { version, atMs: performance.now() };
      const isMine = old.spec?.holderIdentity === identity;
      if (!isMine && nowMs < seen!.atMs + timing.leaseMs) return false;
      const leaseTransitions = (old.spec?.leaseTransitions ?? 0) + (isMine ? 0 : 1);
      Object.assign((old.spec ??= {}), spec, { leaseTransitions });
      await api.replaceNamespacedLease({ namespace, name, body: old });
    }
    renewedMs = nowMs;
    return true;
  };

  const endTerm = (): void => {
    if (term !== undefined) term.untilMs = Math.min(performance.now(), renewedMs + timing.renewMs);
    term = undefined;
  };

  while (!signal.aborted) {
    const limit = delay(timing.renewMs, false);
    const holds = await Promise.race([attempt().catch(() => false), limit]);
    if (holds && term === undefined) onTerm((term = { identity, fromMs: performance.now() }));
    if (!holds && performance.now() > renewedMs + timing.renewMs) endTerm();
    await delay(timing.retryMs);
  }
  endTerm();
}
