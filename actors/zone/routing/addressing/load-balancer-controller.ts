// Assigns addresses to Services of type LoadBalancer, and writes them to their status.
//
//   no pool              the addresses of all ready machines, or of those with its pods for the policy Local; public
//                        addresses replace private ones, and those of other zones are added
//   a pool               one pool address for each family, which the Service keeps until it is deleted, and may share
//   another controller   whatever that controller writes into the status stays
//
// It also records the order in which ports of machines are claimed, and notifies claimants that have to wait.

import type { LoadBalancerIngress, Node, Service } from 'kubernetes-types/core/v1.d.ts';
import { prefixEnd, unchangedKey, watchAlways } from '../../../../consensus/index.ts';
import type {
  Compare,
  Operation,
  Store,
  StoreView,
  WatchEvent,
} from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { charterRecord, spreadOf } from '../../../objects/federation/charter.ts';
import {
  firstFreePoolAddress,
  poolHolders,
  isInPool,
  LOAD_BALANCER_DUTY,
  poolKey,
  poolPrefix,
} from '../../../objects/routing/address-pool.ts';
import {
  clientAddressesOf,
  isExcludedFromBalancers,
  isLoopback,
  SSH_PORT,
} from '../../../objects/routing/machine-ports.ts';
import { isBalancedHere } from '../../../objects/routing/port-claims.ts';
import type { PortTable } from '../../../objects/routing/port-table.ts';
import type { PortWatch } from '../../../objects/routing/port-watch.ts';
import {
  sharingKeyOf,
  sharingProblem,
  wantedAddresses,
} from '../../../objects/routing/load-balancing.ts';
import { familyOf, type IpFamily } from '../../../objects/routing/range-rules.ts';
import { takenByMachines } from '../../../objects/routing/reserved-addresses.ts';
import { networkOf, networkRecord } from '../../../objects/routing/zone-network.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { SERVICE_LABEL, slicesOfService } from '../../../objects/routing/service-slices.ts';
import type { Controller, Note, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey, workKeyOf } from '../../duties/controller.ts';
import { planConflictEvents, planPortOrder, reachableEntries } from './port-conflicts.ts';
import { NO_REMOTE_ADDRESSES, preferPublic } from '../../../objects/global-dns/public-addresses.ts';
import type { RemoteAddresses } from '../../../objects/global-dns/public-addresses.ts';
import { interleave } from '../../../objects/global-dns/interleave.ts';

/**
 * The maximum number of machine addresses in a Service's status. Clients use only the first few anyway, and each change
 * of a machine rewrites them all.
 */
const MACHINES_LIMIT = 64;
/**
 * The work keys for port ordering and port conflicts. They cannot collide with the keys of Services, which contain a
 * slash.
 */
const ORDER = 'order';
const CONFLICTS = 'conflicts';

/** The addresses at which a machine is reachable; none while it is not ready. */
function addressesOf(node: Readonly<Node>): readonly string[] {
  const { status } = node;
  const isReady = findCondition(status?.conditions, 'Ready')?.status === 'True';
  if (!isReady || isExcludedFromBalancers(node)) return [];
  const of = (kind: string): readonly string[] =>
    (status?.addresses ?? []).filter(({ type }) => type === kind).map(({ address }) => address);
  const outer = of('ExternalIP');
  const isReplaced = (inner: string): boolean =>
    outer.some((address) => familyOf(address) === familyOf(inner));
  return [...outer, ...of('InternalIP').filter((inner) => !isReplaced(inner))];
}

/** The machines that serve the Service, always in the same order. */
function machinesFor(
  view: ObjectView,
  { metadata, spec }: Stored<'Service'>,
  zone: readonly IpFamily[],
): readonly string[] {
  const { namespace, name } = metadata;
  const withPods = new Set(
    slicesOfService(view, namespace, name).flatMap(({ endpoints }) =>
      endpoints
        .filter(({ conditions }) => conditions?.ready !== false)
        .map(({ nodeName }) => nodeName),
    ),
  );
  const isLocal = spec?.externalTrafficPolicy === 'Local';
  const families = spec?.ipFamilies ?? ['IPv4'];
  const all = view
    .list('Node')
    .filter((node) => !isLocal || withPods.has(node.metadata.name))
    .flatMap((node) => {
      // A machine whose clients have none of the Service's IP families serves them through its userspace proxy.
      const isServed = clientAddressesOf(node).some((address) =>
        families.includes(familyOf(address)),
      );
      return addressesOf(node).filter((address) =>
        (isServed ? families : zone).includes(familyOf(address)),
      );
    });
  // Machines whose pods are processes have loopback addresses, which others cannot use.
  const outer = all.filter((address) => !isLoopback(address));
  return preferPublic(view, outer.length > 0 ? outer : all);
}

/** The pool addresses that one Service has, and those that it gets. */
interface Share {
  readonly notes: readonly Note[];
  readonly addresses: readonly string[];
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
}

function shareOf(
  service: Stored<'Service'> | undefined,
  key: string,
  view: ObjectView,
  records: StoreView,
): Share {
  const { pool } = networkOf(records);
  const held = poolHolders(records);
  const taken = takenByMachines(view);
  const own = [...held.keys()].filter((address) => held.get(address)!.includes(key));
  const requested = service === undefined ? [] : wantedAddresses(service);
  // The zones of a spread namespace have different pools, so each takes only the requested addresses of its own.
  const isSpread = spreadOf(records, parseWorkKey(key).namespace) !== undefined;
  const wanted = requested.filter((address) => !isSpread || isInPool(pool, address));
  const notes: Note[] = [];
  const isTaken = (address: string): boolean => held.has(address) || taken.has(address);
  /** Only the Services that had the address earlier can object. */
  const conflictAt = (address: string): string | undefined => {
    for (const holder of held.get(address) ?? []) {
      if (holder === key) break;
      const { namespace, name } = parseWorkKey(holder);
      const other = view.get('Service', namespace, name);
      const why = other && sharingProblem(service!, other);
      if (why !== undefined) return `belongs to ${holder} (${why})`;
    }
    return undefined;
  };
  const families = (service?.spec?.ipFamilies ?? []) as readonly IpFamily[];
  const addresses = families.flatMap((family) => {
    const asked = wanted.find((address) => familyOf(address) === family);
    if (asked === undefined) {
      const candidates = sharingKeyOf(service!) === undefined ? own : [...own, ...held.keys()];
      const usable = candidates.find(
        (one) => familyOf(one) === family && conflictAt(one) === undefined,
      );
      return usable ?? firstFreePoolAddress(pool, family, isTaken) ?? [];
    }
    const why =
      conflictAt(asked) ?? (isInPool(pool, asked) ? taken.get(asked) : 'is not in the pool');
    if (why === undefined) return [asked];
    const message = `${asked} ${why}: choose another, or change the pool with skein network set --pool`;
    notes.push(warning(service!, message));
    return [];
  });
  if (service !== undefined && addresses.length === 0 && notes.length === 0) {
    const message = `the pool has no free address: add some with skein network set --pool`;
    notes.push(warning(service, message));
  }
  if (wanted.length === 0 && requested.length > 0 && addresses.length > 0) {
    const message = `the pool of this zone does not contain ${requested.join(', ')}, so the Service has ${addresses.join(', ')} here`;
    notes.push({ ...warning(service!, message), reason: 'OtherAddressAllocated' });
  }
  const changes = [...own, ...addresses]
    .filter((address) => own.includes(address) !== addresses.includes(address))
    .map((address) => {
      const old = held.get(address) ?? [];
      const next = old.includes(key) ? old.filter((one) => one !== key) : [...old, key];
      return { key: poolKey(address), value: next.join(' ') };
    });
  return {
    addresses,
    notes,
    compare: changes.map((change) => unchangedKey(records, change.key)),
    success: changes.map((one) =>
      one.value === '' ? { type: 'delete', key: one.key } : { type: 'put', ...one },
    ),
  };
}

const warning = (about: Stored<'Service'>, message: string): Note => ({
  kind: 'Service',
  about,
  type: 'Warning',
  reason: 'AllocationFailed',
  message,
});

function statusWrites(
  service: Stored<'Service'>,
  entries: readonly LoadBalancerIngress[],
  remote: readonly string[],
): readonly ObjectWrite[] {
  const ingress = [
    ...entries.slice(0, MACHINES_LIMIT).map((entry) => ({ ...entry, ipMode: 'VIP' })),
    // With `Proxy`, this zone's machines neither intercept these addresses nor claim ports at them.
    ...remote.slice(0, MACHINES_LIMIT).map((ip) => ({ ip, ipMode: 'Proxy' })),
  ];
  const loadBalancer = ingress.length === 0 ? {} : { ingress };
  if (sameJson(service.status?.loadBalancer ?? {}, loadBalancer)) return [];
  const object = { ...service, status: { ...service.status, loadBalancer } };
  return [{ type: 'update', kind: 'Service', object }];
}

function reconcile(
  view: ObjectView,
  records: StoreView,
  key: string,
  table: PortTable,
  peerPorts: readonly number[],
  remote: RemoteAddresses,
): Plan {
  const { namespace, name } = parseWorkKey(key);
  const network = networkOf(records);
  const service = view.get('Service', namespace, name);
  const isBalanced =
    service?.spec?.type === 'LoadBalancer' && service.metadata.deletionTimestamp === undefined;
  const isOurs = service !== undefined && isBalancedHere(service, records);
  const hasPool = network.pool.length > 0;
  const asking = isOurs && hasPool ? service : undefined;
  const assignment = shareOf(asking, key, view, records);
  const also = { compare: assignment.compare, success: assignment.success };
  if (service === undefined)
    return assignment.success.length === 0 ? NO_PLAN : { writes: [], also };
  // No other controller removes the addresses from a Service whose type has changed.
  if (isBalanced && !isOurs) return { writes: [], also };
  const onMachines = isOurs && !hasPool;
  const entries = onMachines
    ? reachableEntries(
        service,
        machinesFor(view, service, networkOf(records).services.map(familyOf)),
        table,
        peerPorts,
      )
    : assignment.addresses.map((ip) => ({ ip }));
  const writes = statusWrites(
    service,
    entries,
    onMachines ? interleave(remote.of('Service', service)) : [],
  );
  return { writes, also, notes: [...assignment.notes, ...(onMachines ? sshNotes(service) : [])] };
}

const sshNotes = (service: Stored<'Service'>): readonly Note[] =>
  (service.spec?.ports ?? []).some(({ port }) => port === SSH_PORT)
    ? [
        warning(
          service,
          `port ${SSH_PORT} of the machines is reserved for SSH: to give the Service its own address, add free addresses with skein network set --pool, or use another port`,
        ),
      ]
    : [];

const balanced = (view: ObjectView): readonly Stored<'Service'>[] =>
  view.servicesMarked('load-balancer');

const waiting = (view: ObjectView): readonly string[] =>
  balanced(view)
    .filter(({ status }) => !status?.loadBalancer?.ingress?.length)
    .map(workKeyOf);

const isLocal = (view: ObjectView, namespace: string, name: string): boolean => {
  const spec = view.get('Service', namespace, name)?.spec;
  return spec?.type === 'LoadBalancer' && spec.externalTrafficPolicy === 'Local';
};

export const loadBalancerController = (
  store: Pick<Store, 'view' | 'watch'>,
  ports: PortWatch,
  ownPorts: readonly number[],
  remote: RemoteAddresses = NO_REMOTE_ADDRESSES,
): Controller => ({
  name: LOAD_BALANCER_DUTY,
  writes: { Service: ['update-status'] },
  kinds: ['Service', 'Node', 'EndpointSlice'],
  keysOf: ({ kind, key, object, previous }, view) => {
    if (kind === 'Service') {
      const types = [object, previous].map((one) => (one as Service | undefined)?.spec?.type);
      if (!types.includes('LoadBalancer')) return [];
      const own = workKey(key.namespace, key.name);
      // A change of its ports or its sharing key may admit other Services to its address, or exclude them.
      const [next, old] = ([object, previous] as (Service | undefined)[]).map((one) => [
        one?.spec ?? null,
        (one && sharingKeyOf(one)) ?? null,
      ]);
      if (previous === undefined || sameJson(next, old)) return [own];
      const sharers = [...poolHolders(store.view).values()]
        .filter((all) => all.includes(own))
        .flat();
      return sharers.length === 0 ? [own] : [...sharers, ...waiting(view)];
    }
    if (kind === 'EndpointSlice') {
      const service = (object ?? previous)?.metadata.labels?.[SERVICE_LABEL] ?? '';
      return isLocal(view, key.namespace, service) ? [workKey(key.namespace, service)] : [];
    }
    const [next, old] = [object, previous].map((one) => addressesOf((one ?? {}) as Node).join());
    return next === old ? [] : balanced(view).map(workKeyOf);
  },
  watchRecords: (view, concerned) => {
    const changed = (): void => concerned(balanced(view).map(workKeyOf));
    /** A released address can go to the Services that wait for one. */
    const freed = (events: readonly WatchEvent[]): void => {
      const isNew = ({ type, kv }: WatchEvent): boolean =>
        type !== 'delete' && kv.createRevision === kv.modRevision;
      if (!events.every(isNew)) concerned(waiting(view));
    };
    const stops = [
      ports.watch(() => concerned([ORDER, CONFLICTS, ...balanced(view).map(workKeyOf)])),
      remote.watch(changed),
      networkRecord.watch(store, changed),
      charterRecord.watch(store, changed),
      watchAlways(store, poolPrefix, prefixEnd(poolPrefix), { events: freed, skipped: changed }),
    ];
    return () => stops.forEach((stop) => stop());
  },
  // Includes deleted Services that still hold an address.
  allKeys: (view) => [
    ORDER,
    CONFLICTS,
    ...new Set([...balanced(view).map(workKeyOf), ...[...poolHolders(store.view).values()].flat()]),
  ],
  reconcile: (view, key, moment) => {
    const peerPorts = [...ownPorts, networkOf(store.view).podPort];
    if (key === ORDER) return planPortOrder(ports.table(), store.view, moment.nowMs);
    if (key === CONFLICTS) return planConflictEvents(ports.table(), view, peerPorts, moment);
    return reconcile(view, store.view, key, ports.table(), peerPorts, remote);
  },
});
