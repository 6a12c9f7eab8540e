// The order in which ports were claimed: one record in the store, with a ticket for each claim. Pure.
//
// The lower ticket owns the port. Claims from before the record existed have negative tickets, in the order in which
// release 0.2.0 serves them, so an upgrade moves no port.

import { z } from 'zod';
import { defineRecord, type RecordValue } from '../../../consensus/index.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { LOAD_BALANCER_DUTY } from './address-pool.ts';
import { WORKLOAD, type PortClaim } from './port-claims.ts';

export const portOrderKey = '/skein/ports/order';
/**
 * A workload without pods keeps its position in the claim order this long, for example between two pods of a rollout.
 */
export const WORKLOAD_GRACE_MS = 60_000;

/** The ticket of each port claim, keyed by `claimKey`. The lower ticket owns the port. */
const portOrderSchema = z.record(
  z.string(),
  z.object({ ticket: z.number(), releasedAtMs: z.number().exactOptional() }),
);
export type PortOrder = RecordValue<typeof portOrderSchema>;
export const portOrderRecord = defineRecord<PortOrder>(portOrderKey, portOrderSchema);

export const portOrderRule: RecordRule = {
  prefix: portOrderKey,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === LOAD_BALANCER_DUTY
      ? undefined
      : `only the duty ${LOAD_BALANCER_DUTY} records the order of port claims`,
};

export const portKey = ({ protocol, port }: Pick<PortClaim, 'protocol' | 'port'>): string =>
  `${protocol}/${port}`;

export const claimKey = (claim: PortClaim): string =>
  `${claim.claimant} ${portKey(claim)}${claim.address === undefined ? '' : ` ${claim.address}`}`;

/**
 * Ranks claims that predate the stored order as release 0.2.0 served them: kernel forwarding rules take a port from any
 * process that listens on it.
 */
const inheritedRank = ({ type, isPending }: PortClaim): number =>
  type === 'proxy' ? 1 : type === 'hostNetwork' || isPending === true ? 2 : 0;

/**
 * Breaks ties between new claims in favour of node ports: a node port gets a ticket only once it is contested, so it is
 * the older claim.
 */
const arrivalRank = ({ type }: PortClaim): number => (type === 'nodePort' ? 0 : 1);

const compareText = (a: string, b: string): number => (a < b ? -1 : Number(a > b));

/**
 * Returns the stored ticket of each claim, or assigns a new ticket. Claims that a claimant makes together share a
 * ticket.
 */
export function ticketsOf(
  claims: readonly PortClaim[],
  stored: PortOrder | undefined,
): ReadonlyMap<string, number> {
  const rank = stored === undefined ? inheritedRank : arrivalRank;
  const wanted = new Set(claims.filter(({ type }) => type !== 'nodePort').map(portKey));
  const sorted = claims
    .filter((claim) => wanted.has(portKey(claim)))
    .sort(
      (a, b) =>
        rank(a) - rank(b) ||
        compareText(a.createdAt, b.createdAt) ||
        compareText(a.claimant, b.claimant),
    );
  let last = Object.values(stored ?? {}).reduce(
    (most, { ticket }) => Math.max(most, ticket),
    stored === undefined ? -sorted.length - 1 : 0,
  );
  const tickets = new Map<string, number>();
  let previous: PortClaim | undefined;
  for (const claim of sorted) {
    const key = claimKey(claim);
    if (tickets.has(key)) continue;
    const known = stored?.[key]?.ticket;
    if (known === undefined && claim.claimant !== previous?.claimant) last++;
    if (known === undefined) previous = claim;
    tickets.set(key, known ?? last);
  }
  return tickets;
}

/** The port order to store: these tickets, plus the tickets of workloads that are within their grace period. */
export function nextPortOrder(
  tickets: ReadonlyMap<string, number>,
  stored: PortOrder | undefined,
  nowMs: number,
): PortOrder {
  const released = Object.entries(stored ?? {}).flatMap(([key, { ticket, releasedAtMs = nowMs }]) =>
    key.startsWith(WORKLOAD) && nowMs - releasedAtMs < WORKLOAD_GRACE_MS
      ? [[key, { ticket, releasedAtMs }] as const]
      : [],
  );
  return Object.fromEntries([
    ...released,
    ...[...tickets].map(([key, ticket]) => [key, { ticket }] as const),
  ]);
}
