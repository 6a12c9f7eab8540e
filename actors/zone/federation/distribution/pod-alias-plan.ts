// Allocates aliases for the pods that other zones report behind a headless Service, and releases them. Pure.

import { atRevision, prefixEnd } from '../../../../consensus/index.ts';
import type { Compare, Operation, StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { spreadOf } from '../../../objects/federation/charter.ts';
import {
  reachablePorts,
  REPORTED_LIMIT,
  serviceRecordOf,
} from '../../../objects/federation/endpoint-reports.ts';
import { aliasesKey, aliasesOf, aliasRecords } from '../../../objects/federation/pod-aliases.ts';
import type { PodAlias } from '../../../objects/federation/pod-aliases.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { familyOf } from '../../../objects/routing/range-rules.ts';
import {
  addressKey,
  allocateAlias,
  serviceAddressCount,
  type Allocation,
} from '../../../objects/routing/service-addresses.ts';
import { networkOf } from '../../../objects/routing/zone-network.ts';
import { NO_PLAN, type Note, type Plan } from '../../duties/controller.ts';

/** Every machine opens a listener for each port of an alias. */
const NAMESPACE_PORTS_LIMIT = 2_000;
/** The aliases of a namespace take at most this part of the Service range. */
const RANGE_SHARE = 1 / 8;
/** The most aliases that one transaction adds or removes. The changed record wakes the controller for the rest. */
const CHANGES_LIMIT = 50;
/** No event reports that another Service has released addresses or ports. */
const FULL_RETRY_MS = 600_000;

type WantedAlias = Omit<PodAlias, 'addresses'>;

const idOf = ({ zone, pod }: WantedAlias): string => `${zone}/${pod}`;
const costOf = ({ ports }: WantedAlias): number => Math.max(1, ports.length);

/** The pods that other zones report, and what the Service's owner must know about those that they do not report. */
function reportedPods(
  { metadata }: Stored<'Service'>,
  records: StoreView,
): { readonly wanted: readonly WantedAlias[]; readonly problems: readonly string[] } {
  const { namespace, name } = metadata;
  const spread = spreadOf(records, namespace);
  const problems: string[] = [];
  const zones = spread?.among.filter((zone) => zone !== spread.self) ?? [];
  const wanted = zones.flatMap((zone) => {
    const { endpoints } = serviceRecordOf(records, zone, namespace, name);
    if (endpoints?.isTruncated === true) {
      problems.push(
        `zone ${zone} describes only some of its pods, at most ${REPORTED_LIMIT}: the others have no DNS names in this zone, and egress rules do not select them; split the Service`,
      );
    }
    return (endpoints?.pods ?? []).flatMap(({ name: pod, hostname, isReady, group: id }) => {
      const group = endpoints!.groups.find((one) => one.id === id);
      return group === undefined
        ? []
        : { zone, pod, hostname, isReady, ports: reachablePorts(group) };
    });
  });
  return { wanted: [...new Map(wanted.map((one) => [idOf(one), one])).values()], problems };
}

/** The aliases that fit beside those of the namespace's other Services. */
function withinBudget(
  wanted: readonly WantedAlias[],
  records: StoreView,
  namespace: string,
  name: string,
): readonly WantedAlias[] {
  if (wanted.length === 0) return wanted;
  const prefix = aliasesKey(namespace, '');
  const others = records
    .range(prefix, prefixEnd(prefix))
    .kvs.filter(({ key }) => key !== prefix + name)
    .flatMap((kv) => aliasRecords.decode(kv).aliases);
  let ports = others.reduce((sum, one) => sum + costOf(one), 0);
  const addresses = Math.floor(serviceAddressCount(networkOf(records)) * RANGE_SHARE);
  return wanted
    .filter((one) => (ports += costOf(one)) <= NAMESPACE_PORTS_LIMIT)
    .slice(0, Math.max(0, addresses - others.length));
}

const release = (records: StoreView, uid: string, { addresses }: PodAlias): Allocation => {
  const keys = addresses.map(addressKey).filter((key) => records.get(key)?.value === uid);
  return {
    compare: keys.map((key): Compare => ({ target: 'value', key, is: '=', to: uid })),
    success: keys.map((key): Operation => ({ type: 'delete', key })),
  };
};

interface AliasChanges {
  readonly aliases: readonly PodAlias[];
  readonly allocations: readonly Allocation[];
  /** Whether the Service range had no free address for a pod. */
  readonly isFull: boolean;
}

/** Adds aliases for the pods that have none. Existing aliases keep their addresses. */
function addAliases(
  view: ObjectView,
  records: StoreView,
  { metadata, spec }: Stored<'Service'>,
  wanted: readonly WantedAlias[],
  old: readonly PodAlias[],
): AliasChanges {
  const { uid, namespace, name } = metadata;
  const known = new Map(old.map((one) => [idOf(one), one.addresses]));
  const ranges = networkOf(records).services.filter(
    (range) => spec?.ipFamilies?.includes(familyOf(range)) ?? true,
  );
  const isAlive = (other: string): boolean => view.getByUid('Service', other) !== undefined;
  const allocations: Allocation[] = [];
  const taken = new Set<string>();
  let added = 0;
  let isFull = false;
  const aliases = wanted.flatMap((one): readonly PodAlias[] => {
    const addresses = known.get(idOf(one));
    if (addresses !== undefined) return [{ ...one, addresses }];
    if (isFull || ++added > CHANGES_LIMIT) return [];
    // The search starts from the pod's name, so a StatefulSet's pod usually gets its former alias again.
    const context = { view: records, isAlive, uid, seed: `${namespace}/${name}/${idOf(one)}` };
    const found = ranges.flatMap((range) => allocateAlias(range, context, taken) ?? []);
    isFull = found.length < ranges.length;
    if (isFull) return [];
    for (const { address } of found) taken.add(address);
    allocations.push(...found.map(({ allocation }) => allocation));
    return [{ ...one, addresses: found.map(({ address }) => address) }];
  });
  return { aliases, allocations, isFull };
}

function writeAliases(
  records: StoreView,
  key: string,
  uid: string,
  { aliases, allocations }: Omit<AliasChanges, 'isFull'>,
): Plan {
  const stored = records.get(key);
  const value = aliases.length === 0 ? undefined : JSON.stringify({ uid, aliases });
  if (value === stored?.value) return NO_PLAN;
  const unchanged: Compare = atRevision(key, stored?.modRevision);
  const write: Operation =
    value === undefined ? { type: 'delete', key } : { type: 'put', key, value };
  return {
    writes: [],
    also: {
      compare: [unchanged, ...allocations.flatMap(({ compare }) => compare)],
      success: [write, ...allocations.flatMap(({ success }) => success)],
    },
  };
}

const OVER_BUDGET = `some pods of other zones have no DNS names in this zone: the aliases of a namespace may have ${NAMESPACE_PORTS_LIMIT} ports and an eighth of the Service range; use fewer pods or ports behind headless Services`;

export function planAliases(
  view: ObjectView,
  records: StoreView,
  namespace: string,
  name: string,
): Plan {
  const key = aliasesKey(namespace, name);
  const service = view.get('Service', namespace, name);
  const reported = service ? reportedPods(service, records) : { wanted: [], problems: [] };
  const wanted = withinBudget(reported.wanted, records, namespace, name);
  const uid = service?.metadata.uid ?? '';
  const old = aliasesOf(records, namespace, name) ?? { uid, aliases: [] };
  const ids = new Set(old.uid === uid ? wanted.map(idOf) : []);
  const gone = old.aliases.filter((one) => !ids.has(idOf(one))).slice(0, CHANGES_LIMIT);
  if (gone.length > 0 || service === undefined) {
    return writeAliases(records, key, old.uid, {
      aliases: old.aliases.filter((one) => !gone.includes(one)),
      allocations: gone.map((one) => release(records, old.uid, one)),
    });
  }
  const changes = addAliases(view, records, service, wanted, old.aliases);
  const isShort = changes.isFull || wanted.length < reported.wanted.length;
  const notes = [...reported.problems, ...(isShort ? [OVER_BUDGET] : [])].map((message): Note => ({
    kind: 'Service',
    about: service,
    type: 'Warning',
    reason: 'RemotePodsLimited',
    message,
  }));
  return {
    ...writeAliases(records, key, uid, changes),
    notes,
    requeueAfterMs: isShort ? FULL_RETRY_MS : undefined,
  };
}
