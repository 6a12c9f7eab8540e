// Answers DNS queries as the authoritative name server of delegated domains. It knows only the data that it is given,
// so it cannot recurse or reveal names of the cluster. Pure.

import type { Answer } from 'dns-packet';
import { isWithin } from '../../objects/global-dns/delegated-domain.ts';
import { interleave } from '../../objects/global-dns/interleave.ts';
import { printReply, RCODE, readQuestion } from '../routing/dns/dns-message.ts';
import type { DnsOutcome, DnsQuery } from '../routing/dns/dns-message.ts';
import type { AddressPool, DomainData, NameServerData } from './name-server.ts';

const TTL_SECONDS = { address: 20, negative: 30, challenge: 1, delegation: 3_600 } as const;
const ADDRESSES_LIMIT = 4;
/** An ANY query gets the first of these record sets that exists (RFC 8482). */
const TYPES = ['SOA', 'A', 'AAAA', 'TXT'] as const;
const TRANSFERS: readonly string[] = ['AXFR', 'IXFR'];

interface DomainIndex {
  readonly name: string;
  readonly negative: Answer;
  /** The records that do not depend on health, by name. */
  readonly fixed: ReadonlyMap<string, readonly Answer[]>;
  readonly pools: ReadonlyMap<string, AddressPool>;
  /** Every name that has records, or a name below it. */
  readonly existing: ReadonlySet<string>;
}

const typeOf = (address: string): 'A' | 'AAAA' => (address.includes(':') ? 'AAAA' : 'A');
const parentOf = (name: string): string => name.slice(name.indexOf('.') + 1);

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
  const fixed = new Map<string, readonly Answer[]>();
  for (const record of records) fixed.set(record.name, [...(fixed.get(record.name) ?? []), record]);
  const pools = new Map(hosts.map(([host, pool]) => [host, domain.pools[pool] ?? []]));
  const existing = new Set([name]);
  for (const host of [...fixed.keys(), ...pools.keys()]) {
    for (let at = host; at.length > name.length; at = parentOf(at)) existing.add(at);
  }
  const negative: Answer = { name, type: 'SOA', ttl: TTL_SECONDS.negative, data };
  return { name, negative, fixed, pools, existing };
}

/** Unlike in RFC 4592, a name below a host does not hide a wildcard from that host, because the proxy serves it. */
function poolOf({ name: apex, fixed, pools }: DomainIndex, name: string): AddressPool | undefined {
  let pool = pools.get(name);
  if (fixed.has(name)) return pool;
  for (let at = name; pool === undefined && at.length > apex.length; at = parentOf(at)) {
    pool = pools.get(`*.${parentOf(at)}`);
  }
  return pool;
}

const rotated = <T>(list: readonly T[], turn: number): readonly T[] =>
  list.map((_, i) => list[(i + turn) % list.length]!);

/** Takes the zones in turn, so that a client has an address in another zone to try. */
function addressRecords(pool: AddressPool, name: string, type: string, turn: number): Answer[] {
  const zones = pool
    .map((addresses) => addresses.filter((address) => typeOf(address) === type))
    .filter(({ length }) => length > 0);
  const inZones = rotated(zones, turn).map((one) => rotated(one, Math.floor(turn / zones.length)));
  return interleave(inZones)
    .slice(0, ADDRESSES_LIMIT)
    .map((data) => ({ name, type: typeOf(data), ttl: TTL_SECONDS.address, data }));
}

const failure = (rcode: number): DnsOutcome => ({ rcode, answers: [], authorities: [] });

function lookUp(domain: DomainIndex, { name, type }: DnsQuery, turn: number): DnsOutcome {
  const pool = poolOf(domain, name);
  const recordsOf = (wanted: string): readonly Answer[] => [
    ...(domain.fixed.get(name) ?? []).filter((record) => record.type === wanted),
    ...addressRecords(pool ?? [], name, wanted, turn),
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
  const outcomeOf = (asked: DnsQuery): DnsOutcome => {
    if (asked.extensionVersion > 0) return failure(RCODE.badVersion);
    if (domains === undefined) return failure(RCODE.failed);
    const domain = domains.find(({ name }) => isWithin(asked.name, name));
    if (domain === undefined || TRANSFERS.includes(asked.type)) return failure(RCODE.refused);
    // Resolvers choose their query ids at random, which spreads clients over the endpoints.
    const outcome = lookUp(domain, asked, asked.id);
    const isUnsure = outcome.answers.length === 0 && data?.isSynchronised !== true;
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
