// The DNS server: answers queries for cluster names from this peer's replica, and forwards all others.
//
//   query --> cluster name: its records --> a CNAME (ExternalName)? --> resolve that name in the same way
//         --> name of a Service, from a Compose pod of its namespace: likewise
//         --> custom name of the zone: likewise
//         --> other name: query and answer are forwarded unchanged

import type { Answer } from 'dns-packet';
import { CLUSTER_DOMAIN } from '../../../objects/routing/cluster-addresses.ts';
import { recordsAt, type ClusterRecord, type NameView } from './cluster-records.ts';
import {
  answerOf,
  isTruncated,
  printQuestion,
  printReply,
  RCODE,
  readQuestion,
  readReply,
  startOfAuthority,
} from './dns-message.ts';
import type { DnsQuery, DnsOutcome } from './dns-message.ts';
import type { CustomNames } from './custom-names.ts';
import type { DnsQueryHandler } from './dns-sockets.ts';
import { parseReverseName, isWithin, namesOf } from './reverse-names.ts';

/** The longest CNAME chain. */
const ALIASES_LIMIT = 8;

export interface DnsServerDependencies {
  readonly view: NameView;
  /** The ranges of Services and pods: no other server knows names for these addresses. */
  readonly ranges: () => readonly string[];
  readonly customRecords?: CustomNames['recordsOf'];
  /** The namespace whose Services this client finds without a search list, as under Docker. nginx uses none. */
  readonly bareNamespaceOf?: ((client: string) => string | undefined) | undefined;
  /** The handler that asks the upstream servers for this name. */
  readonly forwarderFor: (name: string) => DnsQueryHandler;
}

/** What the cluster knows about a name; undefined for names outside of its domain. */
interface ClusterLookup {
  readonly zone: string;
  /** Undefined when the name does not exist. */
  readonly records: readonly ClusterRecord[] | undefined;
}

function find(
  deps: DnsServerDependencies,
  name: string,
  client: string,
): ClusterLookup | undefined {
  const { view, ranges, customRecords, bareNamespaceOf } = deps;
  if (name === CLUSTER_DOMAIN || name.endsWith(`.${CLUSTER_DOMAIN}`)) {
    const labels = name.split('.').slice(0, -CLUSTER_DOMAIN.split('.').length);
    return { zone: CLUSTER_DOMAIN, records: recordsAt(labels, view) };
  }
  const namespace = name === '' ? undefined : bareNamespaceOf?.(client);
  const bare = namespace && recordsAt([...name.split('.'), namespace, 'svc'], view);
  if (bare) return { zone: name, records: bare };
  const custom = customRecords?.(name);
  if (custom !== undefined) return { zone: name, records: custom };
  const asked = parseReverseName(name);
  if (asked === undefined) return undefined;
  const names = namesOf(asked.address, view);
  if (names === undefined && !isWithin(asked.address, ranges())) return undefined;
  return { zone: asked.zone, records: names?.map((data) => ({ type: 'PTR', data })) };
}

export function createDnsServer(deps: DnsServerDependencies): DnsQueryHandler {
  const { forwarderFor } = deps;
  /** Asks another server for the target of an alias. */
  const askAbout = async (
    name: string,
    type: DnsQuery['type'],
    client: string,
  ): Promise<DnsOutcome> => {
    const question = printQuestion(name, type);
    const forward = forwarderFor(name);
    let reply = await forward(question, true, client);
    if (reply !== undefined && isTruncated(reply)) reply = await forward(question, false, client);
    const read = reply === undefined ? undefined : readReply(reply);
    if (read === undefined) return { rcode: RCODE.failed, answers: [], authorities: [] };
    return { ...read, authorities: [] };
  };

  /** Undefined when the name is outside of the cluster's domain. */
  const resolve = async (
    { name, type, id }: DnsQuery,
    client: string,
  ): Promise<DnsOutcome | undefined> => {
    const aliases: Answer[] = [];
    let current = name;
    while (aliases.length <= ALIASES_LIMIT) {
      const found = find(deps, current, client);
      if (found === undefined) {
        if (aliases.length === 0) return undefined;
        const { rcode, answers } = await askAbout(current, type, client);
        return { rcode, answers: [...aliases, ...answers], authorities: [] };
      }
      const { zone, records } = found;
      const alias = records?.find((record) => record.type === 'CNAME');
      if (alias !== undefined && type !== 'CNAME') {
        aliases.push(answerOf(current, alias));
        current = alias.data.toLowerCase().replace(/\.$/, '');
        continue;
      }
      const wanted = (records ?? []).filter((record) => record.type === type);
      const isAboutZone = type === 'SOA' && current === zone;
      const answers = isAboutZone
        ? [startOfAuthority(zone)]
        : rotate(wanted, id).map((record) => answerOf(current, record));
      return {
        rcode: records === undefined ? RCODE.noSuchName : RCODE.ok,
        answers: [...aliases, ...answers],
        authorities: answers.length > 0 ? [] : [startOfAuthority(zone)],
      };
    }
    return { rcode: RCODE.failed, answers: [], authorities: [] };
  };

  return async (question, isDatagram, client) => {
    const reading = readQuestion(question, isDatagram);
    if (reading.type === 'refused') return reading.reply;
    const { asked } = reading;
    const outcome = await resolve(asked, client);
    if (outcome !== undefined) return printReply(asked, outcome);
    const failure: DnsOutcome = { rcode: RCODE.failed, answers: [], authorities: [] };
    const forward = forwarderFor(asked.name);
    return (await forward(question, isDatagram, client)) ?? printReply(asked, failure);
  };
}

/** Rotates the addresses, because many clients use only the first one. */
function rotate<T>(records: readonly T[], by: number): readonly T[] {
  const first = records.length === 0 ? 0 : by % records.length;
  return [...records.slice(first), ...records.slice(0, first)];
}
