// Sends a request of hold-protocol.ts to every peer of the namespace's zones. A silent one delays only the first request.

import type { z } from 'zod';
import type { StoreView } from '../../../../consensus/index.ts';
import {
  requestFromZone,
  type FederationLinks,
  type Member,
  type Mesh,
} from '../../../../mesh/index.ts';
import { withTimeout, type Clock, type Result } from '../../../../runtime/index.ts';
import { otherZonesOf } from '../../../objects/replication/spread-budget.ts';
import { HOLD_PROTOCOL, holdResponse, holdResponses, POLL_TIMEOUT_MS } from './hold-protocol.ts';
import type { HoldRequest, HoldResponse, HoldResponses } from './hold-protocol.ts';

/** How long a peer may take beyond its work. A zone has twice as long, because it asks its own peers. */
const SILENCE_TIMEOUT_MS = 1_500;
/** For this long after that, it gets only the time that a response without any work needs. */
const SILENCE_MEMORY_MS = 3_000;
const SILENT_TIMEOUT_MS = 250;
/** A response that comes within this time shows that its sender is no longer silent. */
const LATE_RESPONSE_TIMEOUT_MS = 10_000;
/** The most peers of one zone that are asked. */
const PEERS_LIMIT = 100;

export interface BroadcastDependencies {
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'openStream'>;
  readonly federation: Pick<FederationLinks, 'zones' | 'open'>;
  readonly records: Pick<StoreView, 'get'>;
  readonly answer: (request: HoldRequest) => Promise<HoldResponse>;
  readonly clock: Clock;
}

/** This peer's own response comes first. */
export interface Broadcast {
  readonly toZone: (request: HoldRequest) => Promise<HoldResponses>;
  readonly toAllZones: (request: HoldRequest) => Promise<HoldResponses>;
}

/** A peer's streams carry messages as those between zones do. */
export const requestFromPeer = <T>(
  { mesh, clock }: Pick<BroadcastDependencies, 'mesh' | 'clock'>,
  peer: string,
  request: { readonly ask: unknown; readonly answer: z.ZodType<T>; readonly withinMs: number },
): Promise<Result<T>> =>
  requestFromZone({ open: () => mesh.openStream(peer, HOLD_PROTOCOL, request.ask) }, clock, {
    ...request,
    zone: peer,
    service: 'offer',
  });

function workMsOf(request: HoldRequest): number {
  return request.step === 'responses'
    ? (request.probe?.timeoutMs ?? 0) + POLL_TIMEOUT_MS
    : POLL_TIMEOUT_MS;
}

const merge = (parts: readonly HoldResponses[]): HoldResponses => ({
  responses: parts.flatMap(({ responses }) => responses),
  missing: parts.flatMap(({ missing }) => missing),
});

const missing = (name: string): HoldResponses => ({ responses: [], missing: [name] });

export function createBroadcast(deps: BroadcastDependencies): Broadcast {
  const { mesh, federation, records, answer, clock } = deps;
  /** When each peer or zone has last failed to respond in time. */
  const missedMs = new Map<string, number>();

  async function within(
    name: string,
    timeoutMs: number,
    asked: Promise<HoldResponses | undefined>,
  ): Promise<HoldResponses> {
    const nowMs = clock.monotonicMs();
    for (const [other, atMs] of missedMs)
      if (nowMs - atMs > SILENCE_MEMORY_MS) missedMs.delete(other);
    void asked.then((response) => response !== undefined && missedMs.delete(name));
    const response = await withTimeout(
      clock,
      missedMs.has(name) ? SILENT_TIMEOUT_MS : timeoutMs,
      asked,
    );
    if (response === undefined) missedMs.set(name, clock.monotonicMs());
    return response ?? missing(name);
  }

  function askPeer({ peer, facts }: Member, request: HoldRequest): Promise<HoldResponses> {
    const withinMs = workMsOf(request) + LATE_RESPONSE_TIMEOUT_MS;
    const asked = requestFromPeer(deps, peer, { ask: request, answer: holdResponse, withinMs });
    return within(
      facts.name ?? peer,
      workMsOf(request) + SILENCE_TIMEOUT_MS,
      asked.then((result) => (result.ok ? { responses: [result.value], missing: [] } : undefined)),
    );
  }

  function askZone(zone: string, request: HoldRequest): Promise<HoldResponses> {
    const asked = requestFromZone(federation, clock, {
      zone,
      service: 'offer',
      ask: { query: 'holds', namespace: request.namespace, request },
      answer: holdResponses,
      withinMs: workMsOf(request) + LATE_RESPONSE_TIMEOUT_MS,
    });
    return within(
      `zone ${zone}`,
      workMsOf(request) + 2 * SILENCE_TIMEOUT_MS,
      asked.then((result) => (result.ok ? result.value : undefined)),
    );
  }

  const toZone: Broadcast['toZone'] = async (request) => {
    const others = mesh
      .members()
      .filter(({ peer, facts }) => peer !== mesh.self && facts.isWitness !== true)
      .filter(({ status }) => status === 'alive' || status === 'suspect');
    const unasked = others.length - PEERS_LIMIT;
    const asked = await Promise.all([
      answer(request).then((own) => ({ responses: [own], missing: [] })),
      ...others.slice(0, PEERS_LIMIT).map((member) => askPeer(member, request)),
    ]);
    return merge(unasked > 0 ? [...asked, missing(`${unasked} further machines`)] : asked);
  };

  return {
    toZone,
    toAllZones: async (request) => {
      const { namespace } = request;
      const zones = federation
        .zones()
        .filter(({ name }) => namespace === '' || otherZonesOf(records, namespace).includes(name))
        .map(async ({ name, isReachable }) =>
          isReachable ? askZone(name, request) : missing(`zone ${name}`),
        );
      return merge(await Promise.all([toZone(request), ...zones]));
    },
  };
}
