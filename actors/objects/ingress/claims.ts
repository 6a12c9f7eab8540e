// The order in which hosts, paths and certificates were claimed: a ticket for each claim, in one record per namespace. Pure.
//
// The lower ticket wins. Claims from before the zone kept records are inherited: their tickets are negative, in the order
// in which release 0.2.0 serves them, and they keep the rights that they had there. So an upgrade moves no traffic.

import { createHash } from 'node:crypto';
import type { StoreView } from '../../../consensus/index.ts';

/** Holds the inherited usage, and exists once all inherited claims are recorded. */
export const CLAIMS_KEY = '/skein/ingress/claims';
export const CLAIMS_END = `${CLAIMS_KEY}0`;
export const claimsKeyOf = (namespace: string): string => `${CLAIMS_KEY}/${namespace}`;

/** By the digest of a claim. */
export type Tickets = ReadonlyMap<string, number>;

export interface ClaimRecords {
  /** The budget entries that each namespace used when the records began. Undefined until then. */
  readonly inheritedUsage: ReadonlyMap<string, number> | undefined;
  /** By namespace. */
  readonly tickets: ReadonlyMap<string, Tickets>;
}

/** The records of a zone that inherited nothing. */
export const NO_CLAIMS: ClaimRecords = { inheritedUsage: new Map(), tickets: new Map() };

export const formatNumbers = (numbers: ReadonlyMap<string, number>): string =>
  JSON.stringify([...numbers].sort(([a], [b]) => (a < b ? -1 : 1)));
const parseNumbers = (text: string): ReadonlyMap<string, number> =>
  new Map(JSON.parse(text) as [string, number][]);

export function readClaimRecords(records: Pick<StoreView, 'get' | 'range'>): ClaimRecords {
  const usage = records.get(CLAIMS_KEY)?.value;
  const prefix = claimsKeyOf('');
  const { kvs } = records.range(prefix, CLAIMS_END);
  return {
    inheritedUsage: usage === undefined ? undefined : parseNumbers(usage),
    tickets: new Map(kvs.map(({ key, value }) => [key.slice(prefix.length), parseNumbers(value)])),
  };
}

export interface Claim {
  /** Infinity while the claim has no ticket. */
  readonly ticket: number;
  readonly isInherited: boolean;
  /** Returns the claim's ticket, which is the next one if it has none yet. */
  readonly take: () => number;
}

export interface Claims {
  /** The zone keeps no records yet, so every claim counts as inherited. */
  readonly isInheriting: boolean;
  /** Declares a claim. A stored ticket is kept as long as its claim is declared. */
  readonly declare: (namespace: string, subject: string) => Claim;
  /** The tickets to store, by namespace. */
  readonly next: ReadonlyMap<string, Tickets>;
}

const FIRST_INHERITED = -1e9;

export function createClaims({ inheritedUsage, tickets }: ClaimRecords): Claims {
  const isInheriting = inheritedUsage === undefined;
  let last = isInheriting ? FIRST_INHERITED : 0;
  for (const stored of tickets.values()) {
    for (const ticket of stored.values()) last = Math.max(last, ticket);
  }
  const next = new Map<string, Map<string, number>>();
  const declared = new Map<string, Claim>();
  const create = (namespace: string, subject: string): Claim => {
    const digest = createHash('sha256').update(subject).digest('base64url').slice(0, 12);
    const stored = tickets.get(namespace)?.get(digest);
    const claim = {
      ticket: stored ?? Infinity,
      isInherited: isInheriting || (stored ?? 0) < 0,
      take: (): number => {
        if (claim.ticket === Infinity) claim.ticket = ++last;
        next.set(namespace, (next.get(namespace) ?? new Map()).set(digest, claim.ticket));
        return claim.ticket;
      },
    };
    if (stored !== undefined) claim.take();
    return claim;
  };
  return {
    isInheriting,
    next,
    declare: (namespace, subject) => {
      const key = `${namespace} ${subject}`;
      const claim = declared.get(key) ?? create(namespace, subject);
      declared.set(key, claim);
      return claim;
    },
  };
}

/** Compares tickets, of which both may be Infinity. */
export const compareTickets = (a: number, b: number): number => (a < b ? -1 : Number(a > b));
