// Port conflicts in the zone, derived from the port table: the stored order, Events for waiting claimants, and Service
// status. Pure.

import type { LoadBalancerIngress } from 'kubernetes-types/core/v1.d.ts';
import { atRevision, type StoreView } from '../../../../consensus/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { sameJson } from '../../../kinds/values/canonical-json.ts';
import { LOAD_BALANCER_DUTY } from '../../../objects/routing/address-pool.ts';
import { isSshOfMachine, SSH_PORT } from '../../../objects/routing/machine-ports.ts';
import { serviceClaimant, type PortClaim } from '../../../objects/routing/port-claims.ts';
import {
  nextPortOrder,
  portKey,
  portOrderKey,
  portOrderRecord,
  WORKLOAD_GRACE_MS,
} from '../../../objects/routing/port-order.ts';
import type { PortTable } from '../../../objects/routing/port-table.ts';
import { reservedAddresses } from '../../../objects/routing/reserved-addresses.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Moment, Note, Plan } from '../../duties/controller.ts';
import { noteWrites } from '../../duties/event-notes.ts';

/** The most Events in one transaction; the rest follows after the interval. */
const NOTES_LIMIT = 50;
const NOTES_INTERVAL_MS = 1_000;

export function planPortOrder(table: PortTable, records: StoreView, nowMs: number): Plan {
  const stored = portOrderRecord.read(records);
  const next = nextPortOrder(table.tickets, stored, nowMs);
  const hasReleased = Object.values(next).some(({ releasedAtMs }) => releasedAtMs !== undefined);
  const plan = { writes: [], requeueAfterMs: hasReleased ? WORKLOAD_GRACE_MS : undefined };
  if (stored !== undefined && sameJson(next, stored)) return plan;
  const key = portOrderKey;
  const to = records.get(portOrderKey)?.modRevision ?? 0;
  const also = {
    compare: [atRevision(key, to)],
    success: [{ type: 'put', key, value: JSON.stringify(next) }],
  } as const;
  return { ...plan, also };
}

/** Why a claim does not get its port, if it does not. */
function conflictOf(
  claim: PortClaim,
  table: PortTable,
  view: ObjectView,
  peerPorts: readonly number[],
  reserved: ReadonlySet<string>,
): string | undefined {
  const { claimant, type, port, protocol } = claim;
  const name = `port ${port}/${protocol}`;
  const isReserved = type === 'address' && reserved.has(claim.address!);
  if (claim.rangeOwner !== undefined || isReserved) {
    const owner = claim.rangeOwner ?? 'a router or the network of a machine';
    return `${claim.address} belongs to ${owner}, and has no effect as an external IP: choose another address`;
  }
  if (peerPorts.includes(port) && type !== 'hostNetwork')
    return `${name} is used by the peers: choose another port`;
  if (type === 'address' && isSshOfMachine(view, claim.address!, port)) {
    return `${name} at ${claim.address} belongs to the machine's SSH server: choose another port`;
  }
  if (!table.contested.has(portKey(claim))) return undefined;
  for (const address of table.addressesOf(claim)) {
    const rival = table.rivalOf(claimant, { address, protocol, port });
    if (rival === undefined) continue;
    const remedy =
      type === 'loadBalancer' ? ', or add addresses with skein network set --pool' : '';
    return `${name} at ${address} belongs to ${rival}; waiting until it is free. Choose another port${remedy}`;
  }
  return undefined;
}

const conflictNotes = (
  table: PortTable,
  view: ObjectView,
  peerPorts: readonly number[],
): readonly Note[] => {
  const reserved = reservedAddresses(view);
  return table.claims.flatMap((claim) => {
    const { kind, namespace, name } = claim;
    const message = conflictOf(claim, table, view, peerPorts, reserved);
    const about = message === undefined ? undefined : view.get(kind, namespace, name);
    return about === undefined
      ? []
      : { kind, about, type: 'Warning', reason: 'PortInUse', message: message! };
  });
};

/** An Event for each claim that waits, unless it has one already. */
export function planConflictEvents(
  table: PortTable,
  view: ObjectView,
  peerPorts: readonly number[],
  moment: Moment,
): Plan {
  const notes = conflictNotes(table, view, peerPorts).filter(
    (note) => noteWrites(view, [note], LOAD_BALANCER_DUTY, moment)[0]?.type === 'create',
  );
  const requeueAfterMs = notes.length > NOTES_LIMIT ? NOTES_INTERVAL_MS : undefined;
  return { writes: [], notes: notes.slice(0, NOTES_LIMIT), requeueAfterMs };
}

/**
 * The status entries of a LoadBalancer Service for these machine addresses. A new Service gets no entry until all its
 * ports are free. If a port that is added later is taken, only that port waits, and the entry names it.
 */
export function reachableEntries(
  { metadata, spec, status }: Stored<'Service'>,
  addresses: readonly string[],
  table: PortTable,
  peerPorts: readonly number[],
): readonly LoadBalancerIngress[] {
  const claimant = serviceClaimant(metadata.namespace, metadata.name);
  const ports = (spec?.ports ?? []).map(({ port, protocol = 'TCP' }) => ({ port, protocol }));
  const tickets = ports.map((one) => table.tickets.get(`${claimant} ${portKey(one)}`) ?? Infinity);
  const first = Math.min(...tickets);
  // A Service that release 0.2.0 served keeps the ports that it has. With the policy `Local`, it may just lack pods.
  const isUnserved =
    !status?.loadBalancer?.ingress?.length && spec?.externalTrafficPolicy !== 'Local';
  const isNew = first > 0 || isUnserved;
  return addresses.flatMap((address) => {
    const taken = ports.map((one) => table.rivalOf(claimant, { ...one, address }) !== undefined);
    const closed = ports.map(
      ({ port }, i) => taken[i] || port === SSH_PORT || peerPorts.includes(port),
    );
    if (!closed.includes(true)) return { ip: address };
    const isWaiting = isNew && taken.some((isTaken, i) => isTaken && tickets[i] === first);
    if (isWaiting || !closed.includes(false)) return [];
    const states = ports.map((one, i) =>
      closed[i] ? { ...one, error: 'skein.dev/PortInUse' } : one,
    );
    return { ip: address, ports: states };
  });
}
