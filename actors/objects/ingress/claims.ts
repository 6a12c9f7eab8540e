// The order in which hosts, paths and certificates were claimed: a ticket for each claim, in one record per namespace. Pure.
//
// The lower ticket wins. Claims from before the zone kept records are inherited: their tickets are negative, in the order
// in which release 0.2.0 serves them, and they keep the rights that they had there. So an upgrade moves no traffic.

import { hash } from 'node:crypto';
import { z } from 'zod';
import { defineRecord, defineRecords, type StoreView } from '../../../consensus/index.ts';

/**
 * The key that stores each namespace's budget usage from before claims were recorded. It exists once all claims from
 * that time are recorded.
 */
export const CLAIMS_KEY = '/skein/ingress/claims';
export const CLAIMS_END = `${CLAIMS_KEY}0`;
export const claimsKeyOf = (namespace: string): string => `${CLAIMS_KEY}/${namespace}`;

/** Tickets (positions in the claim order), keyed by the digest of the claim. */
export type Tickets = ReadonlyMap<string, number>;

export interface ClaimRecords {
  /**
   * The budget entries that each namespace used when the zone began to record claims. Undefined until recording begins.
   */
  readonly inheritedUsage: ReadonlyMap<string, number> | undefined;
  /** The tickets of each namespace's claims, keyed by namespace. */
  readonly tickets: ReadonlyMap<string, Tickets>;
}

/** The claim records of a zone that has no claims from before records were kept. */
export const NO_CLAIMS: ClaimRecords = { inheritedUsage: new Map(), tickets: new Map() };

export const formatNumbers = (numbers: ReadonlyMap<string, number>): string =>
  JSON.stringify([...numbers].sort(([a], [b]) => (a < b ? -1 : 1)));

const numbers = z.array(z.tuple([z.string(), z.number()]));
const usageRecord = defineRecord(CLAIMS_KEY, numbers);
const ticketRecords = defineRecords(claimsKeyOf(''), numbers);

export function readClaimRecords(records: Pick<StoreView, 'get' | 'range'>): ClaimRecords {
  const usage = usageRecord.read(records);
  const tickets = [...ticketRecords.list(records)];
  return {
    inheritedUsage: usage && new Map(usage),
    tickets: new Map(tickets.map(([namespace, pairs]) => [namespace, new Map(pairs)])),
  };
}

export interface Claim {
  /** The claim's position in the claim order, where lower wins; Infinity while the claim has no ticket. */
  readonly ticket: number;
  readonly isInherited: boolean;
  /** Returns the claim's ticket, and assigns the next free ticket if the claim has none yet. */
  readonly take: () => number;
}

export interface Claims {
  /** True while the zone has no claim records yet, so that every claim counts as inherited from release 0.2.0. */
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
    const digest = hash('sha256', subject, 'base64url').slice(0, 12);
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
      return declared.getOrInsertComputed(key, () => create(namespace, subject));
    },
  };
}

/** Compares two tickets. Subtraction would fail, because both may be Infinity. */
export const compareTickets = (a: number, b: number): number => (a < b ? -1 : Number(a > b));
