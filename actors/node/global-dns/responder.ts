// Answers DNS queries as the authoritative name server of delegated domains. It knows only the data that it is given,
// so it cannot recurse or reveal names of the cluster. Pure.

import type { Answer } from 'dns-packet';
import { isWithin } from '../../objects/global-dns/delegated-domain.ts';
import { printRecord, printReply, RCODE, readQuestion } from '../routing/dns/dns-message.ts';
import type { DnsOutcome, DnsQuery } from '../routing/dns/dns-message.ts';
import type { AddressPool, DomainData, NameServerData } from './name-server.ts';

const TTL_SECONDS = { address: 20, negative: 30, challenge: 1, delegation: 3_600 } as const;
const ADDRESSES_LIMIT = 4;
/** An ANY query gets the first of these record sets that exists (RFC 8482). */
const TYPES = ['SOA', 'A', 'AAAA', 'TXT'] as const;
const TRANSFERS: readonly string[] = ['AXFR', 'IXFR'];

/** A pool's records by type, in one list for each zone. */
type EncodedPool = ReadonlyMap<string, readonly (readonly Buffer[])[]>;
type Outcome = DnsOutcome<Answer | Buffer>;

/** The frequent records are encoded once, because encoding would take most of the time of a query. */
interface DomainIndex {
  readonly name: string;
  readonly negative: Buffer;
  /** The records that do not depend on health, by name. */
  readonly fixed: ReadonlyMap<string, readonly Answer[]>;
  readonly pools: ReadonlyMap<string, EncodedPool | undefined>;
  /** Every name that has records, or a name below it. */
  readonly existing: ReadonlySet<string>;
}

const typeOf = (address: string): 'A' | 'AAAA' => (address.includes(':') ? 'AAAA' : 'A');
const parentOf = (name: string): string => name.slice(name.indexOf('.') + 1);

function encodePool(pool: AddressPool): EncodedPool {
  const ttl = TTL_SECONDS.address;
  const zonesOf = (type: 'A' | 'AAAA'): readonly (readonly Buffer[])[] =>
    pool
      .map((addresses) => addresses.filter((address) => typeOf(address) === type))
      .filter(({ length }) => length > 0)
      .map((addresses) =>
        addresses.map((data) => printRecord({ name: '', type, ttl, data }, true)),
      );
  return new Map((['A', 'AAAA'] as const).map((type) => [type, zonesOf(type)]));
}

function indexDomain(domain: DomainData, serial: number): DomainIndex {
  const { name, servers, hosts, texts } = domain;
  const ttl = TTL_SECONDS.delegation;
  const data = {
    mname: servers[0]?.name ?? name,
    rname: `hostmaster.${name}`,
    serial,
    refresh: 14_400,
    retry: 3_600,
    expire: 1_209_600,
    minimum: TTL_SECONDS.negative,
  };
  const records: readonly Answer[] = [
    { name, type: 'SOA', ttl, data },
    ...servers.map((server): Answer => ({ name, type: 'NS', ttl, data: server.name })),
    ...servers.flatMap((server) =>
      server.addresses.map((one): Answer => ({
        name: server.name,
        type: typeOf(one),
        ttl,
        data: one,
      })),
    ),
    // A response may be in the Secrets of both the zone and the namespace.
    ...[...new Map(texts.map((text) => [text.join(), text])).values()].map(
      ([host, text]): Answer => ({
        name: host,
        type: 'TXT',
        ttl: TTL_SECONDS.challenge,
        data: text,
      }),
    ),
  ];
  const fixed = Map.groupBy(records, (record) => record.name);
  const encoded = domain.pools.map(encodePool);
  const pools = new Map(hosts.map(([host, pool]) => [host, encoded[pool]]));
  const existing = new Set([name]);
  for (const host of [...fixed.keys(), ...pools.keys()]) {
    for (let at = host; at.length > name.length; at = parentOf(at)) existing.add(at);
  }
  const negative = printRecord({ name, type: 'SOA', ttl: TTL_SECONDS.negative, data }, false);
  return { name, negative, fixed, pools, existing };
}

/** Unlike in RFC 4592, a name below a host does not hide a wildcard from that host, because the proxy serves it. */
function poolOf({ name: apex, fixed, pools }: DomainIndex, name: string): EncodedPool | undefined {
  let pool = pools.get(name);
  if (fixed.has(name)) return pool;
  for (let at = name; pool === undefined && at.length > apex.length; at = parentOf(at)) {
    pool = pools.get(`*.${parentOf(at)}`);
  }
  return pool;
}

/** Takes the zones in turn, so that a client has an address in another zone to try. */
function chooseRecords(zones: readonly (readonly Buffer[])[], turn: number): readonly Buffer[] {
  const chosen: Buffer[] = [];
  for (let i = 0; i < zones.length * ADDRESSES_LIMIT && chosen.length < ADDRESSES_LIMIT; i++) {
    const records = zones[(turn + i) % zones.length]!;
    const first = Math.floor(turn / zones.length);
    const round = Math.floor(i / zones.length);
    if (round < records.length) chosen.push(records[(first + round) % records.length]!);
  }
  return chosen;
}

const failure = (rcode: number): Outcome => ({ rcode, answers: [], authorities: [] });

function lookUp(domain: DomainIndex, { name, type }: DnsQuery, turn: number): Outcome {
  const pool = poolOf(domain, name);
  const recordsOf = (wanted: string): Outcome['answers'] => [
    ...(domain.fixed.get(name) ?? []).filter((record) => record.type === wanted),
    ...chooseRecords(pool?.get(wanted) ?? [], turn),
  ];
  const answers =
    (type as string) === 'ANY'
      ? (TYPES.map(recordsOf).find(({ length }) => length > 0) ?? [])
      : recordsOf(type);
  if (answers.length > 0) return { rcode: RCODE.ok, answers, authorities: [] };
  const exists = pool !== undefined || domain.existing.has(name);
  return { rcode: exists ? RCODE.ok : RCODE.noSuchName, answers, authorities: [domain.negative] };
}

/** Returns undefined if the message gets no response. With `isLimited`, the response is empty and truncated. */
export type Responder = (
  message: Buffer,
  isDatagram: boolean,
  isLimited?: boolean,
) => Buffer | undefined;

/** Without data, every query gets SERVFAIL. */
export function createResponder(data: NameServerData | undefined): Responder {
  const domains = data?.domains.map((domain) => indexDomain(domain, data.serial));
  const outcomeOf = (asked: DnsQuery): Outcome => {
    if (asked.extensionVersion > 0) return failure(RCODE.badVersion);
    if (domains === undefined) return failure(RCODE.failed);
    const domain = domains.find(({ name }) => isWithin(asked.name, name));
    if (domain === undefined || TRANSFERS.includes(asked.type)) return failure(RCODE.refused);
    // Resolvers choose their query ids at random, which spreads clients over the endpoints.
    const outcome = lookUp(domain, asked, asked.id);
    const isUnsure = outcome.rcode === RCODE.noSuchName && data?.isSynchronised !== true;
    return isUnsure ? failure(RCODE.failed) : outcome;
  };
  return (message, isDatagram, isLimited = false) => {
    const read = readQuestion(message, isDatagram);
    if (read.type === 'refused') return read.reply;
    const outcome = isLimited ? failure(RCODE.ok) : outcomeOf(read.asked);
    const isAuthoritative = outcome.rcode === RCODE.ok || outcome.rcode === RCODE.noSuchName;
    return printReply(read.asked, outcome, { isAuthoritative, isTruncated: isLimited });
  };
}
