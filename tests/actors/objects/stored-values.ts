// Complete values of typed records, for tests that care about a few of their fields only.

import type {
  Charter,
  PrimaryRecord,
  SpreadNamespace,
  ZoneEntry,
} from '../../../actors/objects/federation/charter.ts';
import type { PeerRecord, TokenRecord } from '../../../actors/zone/pki/records.ts';

type PartialNamespace = Partial<Omit<SpreadNamespace, 'writers'>> & {
  readonly writers?: Partial<PrimaryRecord>;
};

interface PartialCharter extends Partial<Omit<Charter, 'zones' | 'namespaces'>> {
  readonly zones: Readonly<Record<string, Partial<ZoneEntry>>>;
  readonly namespaces?: Readonly<Record<string, PartialNamespace>>;
}

const mapValues = <T, U>(
  values: Readonly<Record<string, T>>,
  map: (value: T) => U,
): Record<string, U> =>
  Object.fromEntries(Object.entries(values).map(([key, value]) => [key, map(value)]));

/** The first zone is the only voter, and the home zone and primary zone of every namespace. */
export function testCharter({ zones, namespaces = {}, ...rest }: PartialCharter): Charter {
  const [first = ''] = Object.keys(zones);
  const entry = { cluster: '', membershipKey: '', apiAuthority: '', addresses: [] };
  return {
    epoch: 1,
    version: 1,
    voters: [first],
    ...rest,
    zones: mapValues(zones, (given) => ({ ...entry, ...given })),
    namespaces: mapValues(namespaces, ({ writers, ...given }) => ({
      home: first,
      term: 1,
      ...given,
      ...(writers && { writers: { zone: first, claims: {}, statefulSets: [], ...writers } }),
    })),
  };
}

/** The stored text of a peer's record. */
export const peerText = (given: {
  readonly [K in keyof PeerRecord]?: PeerRecord[K] | undefined;
}): string =>
  JSON.stringify({
    peer: 'p',
    name: 'p',
    zone: 'z',
    addresses: [],
    sealingKey: '',
    admittedAtMs: 0,
    ...given,
  });

/** The stored text of a join token's record. */
export const tokenText = (given: Partial<TokenRecord>): string =>
  JSON.stringify({
    publicKey: 'AAAA',
    zone: 'z',
    uses: 1,
    usesLeft: 1,
    createdBy: 'admin',
    createdAtMs: 0,
    expiresAtMs: 1_000,
    ...given,
  });
