// The delegated domains of a federation: adding one, choosing its name servers, and which namespaces it serves. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { PublicEndpoint } from '../../../mesh/index.ts';
import { failedWith, ok, type Result } from '../../../runtime/index.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { charterOf, ownZone, spreadOf, type Charter } from '../federation/charter.ts';
import { CLUSTER_DOMAIN } from '../routing/cluster-addresses.ts';
import { DOMAINS_LIMIT, isWithin, SERVERS_LIMIT } from './delegated-domain.ts';
import type { DelegatedDomain, DomainServer } from './delegated-domain.ts';
import { interleave } from './interleave.ts';

/** With a longer name, a negative response might not fit into 512 bytes. */
const NAME_LIMIT = 64;
const DEFAULT_SERVERS = 2;

type Records = Pick<StoreView, 'get'>;

export interface ZoneEndpoint extends PublicEndpoint {
  readonly zone: string;
}

/** The domains, without the name servers of zones that have left the federation. */
export function domainsOf(records: Records): readonly DelegatedDomain[] {
  const { domains = [], zones = {} } = charterOf(records) ?? {};
  return domains.map(({ name, servers }) => ({
    name,
    servers: servers.filter(({ zone }) => Object.hasOwn(zones, zone)),
  }));
}

/** The zones that run a namespace of this zone. */
export const zonesOfNamespace = (records: Records, namespace: string): readonly string[] =>
  spreadOf(records, namespace)?.among ?? [ownZone(records) ?? ''];

/** Why the domain has no names of this namespace. All its name servers must give the same answer. */
export function whyNotServed(
  records: Records,
  { servers }: DelegatedDomain,
  namespace: string,
): string | undefined {
  const zones = [...zonesOfNamespace(records, namespace), spreadOf(records, namespace)?.home];
  const lacking = servers.find(({ zone }) => !zones.includes(zone));
  return (
    lacking &&
    `zone ${lacking.zone} has a name server, but not the namespace ${namespace}: spread it there with skein spread ${namespace}`
  );
}

export const normalDomain = (text: string): string => text.toLowerCase().replace(/\.$/, '');

const invalid = (sentence: string): Result<never> => failedWith('invalid', sentence);

function nameProblem(name: string, others: readonly DelegatedDomain[]): string | undefined {
  const isName =
    subdomainProblems(name).length === 0 && name.length <= NAME_LIMIT && /\.[a-z][^.]*$/.test(name);
  if (!isName) {
    return `${JSON.stringify(name.slice(0, 100))} is not a domain of at most ${NAME_LIMIT} characters, such as apps.example.org`;
  }
  if (isWithin(name, CLUSTER_DOMAIN))
    return `${name} belongs to cluster DNS: choose a public domain`;
  const rival = others.find((one) => isWithin(one.name, name) || isWithin(name, one.name));
  if (rival !== undefined) {
    return `${name} overlaps the domain ${rival.name}: use that domain, or remove it with skein dns remove ${rival.name}`;
  }
  return others.length < DOMAINS_LIMIT
    ? undefined
    : `there are ${DOMAINS_LIMIT} domains already, which is the limit: remove one with skein dns remove`;
}

const idOf = ({ zone, node }: Pick<ZoneEndpoint, 'zone' | 'node'>): string => `${zone}/${node}`;

/** One machine in each zone, and at least two machines. */
function defaultServers(endpoints: readonly ZoneEndpoint[]): readonly ZoneEndpoint[] {
  const zones = [...new Set(endpoints.map(({ zone }) => zone))];
  const count = Math.min(SERVERS_LIMIT, Math.max(DEFAULT_SERVERS, zones.length));
  const byZone = zones.map((zone) => endpoints.filter((one) => one.zone === zone));
  return interleave(byZone).slice(0, count);
}

/** Each of `wanted` is NODE or ZONE/NODE. */
function findServers(
  wanted: readonly string[],
  endpoints: readonly ZoneEndpoint[],
): Result<readonly ZoneEndpoint[]> {
  const found = new Set<ZoneEndpoint>();
  for (const text of wanted) {
    const [match, ...more] = endpoints.filter((one) => one.node === text || idOf(one) === text);
    if (match === undefined || more.length > 0) {
      const fault = match === undefined ? 'is not a public endpoint' : 'exists in several zones';
      const known = endpoints.map(idOf).join(', ');
      return invalid(`the name server ${JSON.stringify(text)} ${fault}: choose among ${known}`);
    }
    found.add(match);
  }
  return found.size <= SERVERS_LIMIT
    ? ok([...found])
    : invalid(`${found.size} name servers were given; a domain may have ${SERVERS_LIMIT}`);
}

/** A machine that already serves the domain keeps its name, so that the parent domain's records for it stay valid. */
function nameServers(
  domain: string,
  chosen: readonly ZoneEndpoint[],
  before: readonly DomainServer[],
): readonly DomainServer[] {
  const names = chosen.map((one) => before.find((old) => idOf(old) === idOf(one))?.name);
  const free = Array.from({ length: SERVERS_LIMIT }, (_, i) => `ns${i + 1}.${domain}`).filter(
    (name) => !names.includes(name),
  );
  return chosen
    .map(({ zone, node, addresses }, i) => ({
      name: names[i] ?? free.shift()!,
      zone,
      node,
      addresses,
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** Adds or changes a domain. Without `wanted`, an existing domain keeps its servers, at their present addresses. */
export function withDomain(
  charter: Pick<Charter, 'domains'>,
  name: string,
  wanted: readonly string[],
  endpoints: readonly ZoneEndpoint[],
): Result<readonly DelegatedDomain[]> {
  const { domains = [] } = charter;
  const others = domains.filter((one) => one.name !== name);
  const problem = nameProblem(name, others);
  if (problem !== undefined) return invalid(problem);
  if (endpoints.length === 0) {
    return invalid(
      `no machine has a public address to serve ${name} at: give one with skein install --public-ip ADDRESS`,
    );
  }
  const before = domains.find((one) => one.name === name)?.servers ?? [];
  const ids = wanted.length > 0 ? wanted : before.map(idOf);
  const chosen = ids.length > 0 ? findServers(ids, endpoints) : ok(defaultServers(endpoints));
  return chosen.ok
    ? ok([...others, { name, servers: nameServers(name, chosen.value, before) }])
    : chosen;
}

/** The records that delegate the domain, in the format of zone files. */
export const parentRecords = ({ name, servers }: DelegatedDomain): readonly string[] => [
  ...servers.map((server) => `${name}. NS ${server.name}.`),
  ...servers.flatMap((server) =>
    server.addresses.map((one) => `${server.name}. ${one.includes(':') ? 'AAAA' : 'A'} ${one}`),
  ),
];
