// The order in which ports were claimed: one record in the store, with a ticket for each claim. Pure.
//
// The lower ticket owns the port. Claims from before the record existed have negative tickets, in the order in which
// release 0.2.0 serves them, so an upgrade moves no port.

import type { StoreView } from '../../../consensus/index.ts';
import type { RecordRule } from '../store/proposed-writes.ts';
import { LOAD_BALANCER_DUTY } from './address-pool.ts';
import { WORKLOAD } from './port-claims.ts';
import type { PortClaim } from './port-claims.ts';

export const portOrderKey = '/skein/ports/order';
/** A workload without pods keeps its tickets this long, as between two pods of a rollout. */
export const WORKLOAD_GRACE_MS = 60_000;

/** By the key of a claim. */
export type PortOrder = Readonly<
  Record<string, { readonly ticket: number; readonly releasedAtMs?: number }>
>;

export const portOrderRule: RecordRule = {
  prefix: portOrderKey,
  refuse: (_record, { behalf }) =>
    behalf?.type === 'duty' && behalf.duty === LOAD_BALANCER_DUTY
      ? undefined
      : `only the duty ${LOAD_BALANCER_DUTY} records the order of port claims`,
};

export function readPortOrder(records: Pick<StoreView, 'get'>): PortOrder | undefined {
  const kv = records.get(portOrderKey);
  return kv === undefined ? undefined : (JSON.parse(kv.value) as PortOrder);
}

export const portKey = ({ protocol, port }: Pick<PortClaim, 'protocol' | 'port'>): string =>
  `${protocol}/${port}`;

export const claimKey = (claim: PortClaim): string =>
  `${claim.claimant} ${portKey(claim)}${claim.address === undefined ? '' : ` ${claim.address}`}`;

/** In 0.2.0, the kernel's rules take a port from whatever listens on it. */
const inheritedRank = ({ type, isPending }: PortClaim): number =>
  type === 'proxy' ? 1 : type === 'hostNetwork' || isPending === true ? 2 : 0;

/** A node port gets a ticket only once it has a rival, so it was there before an equally new claim. */
const arrivalRank = ({ type }: PortClaim): number => (type === 'nodePort' ? 0 : 1);

const compareText = (a: string, b: string): number => (a < b ? -1 : Number(a > b));

/** The stored tickets of these claims, and new ones. Claims that a claimant makes together share a ticket. */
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

/** What to store: these tickets, and those of workloads within their grace period. */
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
