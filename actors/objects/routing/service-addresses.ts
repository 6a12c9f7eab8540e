// Allocates cluster IPs and node ports of Services: each is a key, written in the Service's transaction.

import type { Service, ServiceSpec } from 'kubernetes-types/core/v1.d.ts';
import { atRevision, unchangedKey } from '../../../consensus/index.ts';
import type { Compare, Operation, StoreView } from '../../../consensus/index.ts';
import {
  addressAt,
  canonicalAddress,
  cidrContains,
  firstAddress,
  formatAddress,
  parseAddress,
  parseCidr,
} from '../../values/cidr.ts';
import type { Address, Cidr } from '../../values/cidr.ts';
import { isHealthChecked } from '../../kinds/core/service-validation.ts';
import { SERVING_DUTY } from '../federation/pod-aliases.ts';
import type { ObjectView } from '../objects.ts';
import { API_SERVICE, DNS_SERVICE } from './cluster-addresses.ts';
import { addedRanges, addedRangesKey } from './added-ranges.ts';
import { familyOf } from './range-rules.ts';
import { apiAddressOf, dnsAddressOf, networkOf, type ZoneNetwork } from './zone-network.ts';
import { writesUid, type RecordRule } from '../store/proposed-writes.ts';
import { requestedAddresses, familiesOf, refuse } from './service-families.ts';

/** The offset in a range of the first address for Services. The API has the address before it. */
const FIRST_OFFSET = 2;

const FIRST_NODE_PORT = 30_000;
const NODE_PORT_COUNT = 2_768;

/** How many addresses are tried before the range counts as full. */
const ADDRESS_PROBES_LIMIT = 4_096;

/** The key with the uid of the Service that has this address. It exists as long as the Service. */
export const addressKey = (address: string): string => `/skein/service-addresses/${address}`;
/** Like `addressKey`, for an address as a user wrote it, which may not be in canonical form. */
const keyAsked = (text: string): string => addressKey(canonicalAddress(text) ?? text);
export const nodePortKey = (port: number): string => `/skein/service-node-ports/${port}`;

/** Addresses and ports are allocated and released only together with a write of their Service, or as its pod aliases. */
export const addressRules: readonly RecordRule[] = [
  addressKey(''),
  '/skein/service-node-ports/',
].map((prefix) => ({
  prefix,
  refuse: ({ before, value, isPinned }, among) => {
    if (!isPinned) return 'the write has no precondition on its current value';
    const holder = before?.value;
    const isTakenOver = value !== undefined && holder !== undefined && holder !== value;
    if (isTakenOver && among.view.getByUid('Service', holder) !== undefined) {
      return 'another Service has it';
    }
    const isAlias = among.behalf?.type === 'duty' && among.behalf.duty === SERVING_DUTY;
    return isAlias || writesUid(among, 'Service', value ?? holder ?? '')
      ? undefined
      : 'its Service is not written in the same transaction';
  },
}));

/** The comparisons and writes that allocate or release addresses and ports. */
export interface Allocation {
  readonly compare: readonly Compare[];
  readonly success: readonly Operation[];
}

export const joinAllocations = (all: readonly Allocation[]): Allocation => ({
  compare: all.flatMap(({ compare }) => compare),
  success: all.flatMap(({ success }) => success),
});

/** The inputs for allocating a Service's addresses and ports. */
export interface AllocationContext {
  readonly view: StoreView;
  /** Whether a Service with this uid exists. */
  readonly isAlive: (uid: string) => boolean;
  /** The uid of the written Service. */
  readonly uid: string;
  /**
   * The Service as `NAMESPACE/NAME`. It determines where the search starts, so that concurrent writers rarely choose
   * the same address.
   */
  readonly seed: string;
}

export const allocationContext = (
  records: StoreView,
  objects: Pick<ObjectView, 'getByUid'>,
  { metadata }: Pick<Service, 'metadata'>,
): AllocationContext => ({
  view: records,
  isAlive: (uid) => objects.getByUid('Service', uid) !== undefined,
  uid: metadata?.uid ?? '',
  seed: `${metadata?.namespace ?? ''}/${metadata?.name ?? ''}`,
});

/** The 32-bit FNV-1a hash, so that a name gets the same address on every peer. */
function hash(words: string): number {
  let value = 0x811c9dc5;
  for (let index = 0; index < words.length; index++) {
    value = Math.imul(value ^ words.charCodeAt(index), 0x01000193) >>> 0;
  }
  return value;
}

const bitsOf = (address: Address): number => address.toByteArray().length * 8;

/** How many addresses a range has for Services: all but its first two, and its last. */
const countIn = ({ address, bits }: Cidr): number =>
  2 ** (bitsOf(address) - bits) - FIRST_OFFSET - 1;

/** Whether a Service may have this address: neither the first nor the last of a range. */
function isInside(range: Cidr, address: Address): boolean {
  const bits = bitsOf(address);
  const edges = [firstAddress(range), addressAt(range, FIRST_OFFSET + countIn(range))];
  return (
    cidrContains(range, { address, bits }) &&
    edges.every((edge) => formatAddress(edge) !== formatAddress(address))
  );
}

/** Whether an address is reserved; the addresses of the API and of DNS are only for their own Services. */
const isReserved = (address: string, network: ZoneNetwork, { seed }: AllocationContext): boolean =>
  (address === dnsAddressOf(network) && seed !== `${DNS_SERVICE.namespace}/${DNS_SERVICE.name}`) ||
  (address === apiAddressOf(network) && seed !== `${API_SERVICE.namespace}/${API_SERVICE.name}`);

/** Allocates `key`; undefined when another Service has it. */
function take(context: AllocationContext, key: string): Allocation | undefined {
  const held = context.view.get(key);
  const put: Operation = { type: 'put', key, value: context.uid };
  if (held === undefined) {
    return { compare: [atRevision(key, 0)], success: [put] };
  }
  if (held.value === context.uid) return { compare: [], success: [] };
  if (context.isAlive(held.value)) return undefined;
  // The key was left behind by a Service that was not deleted through the API, so it can be taken over.
  return { compare: [atRevision(key, held.modRevision)], success: [put] };
}

/** The first free of `count` candidates, starting at a position that the seed determines. */
function search(
  context: AllocationContext,
  count: number,
  probes: number,
  keyOf: (index: number) => string,
  taken: Pick<ReadonlySet<string>, 'has'>,
): { readonly index: number; readonly allocation: Allocation } | undefined {
  const start = hash(context.seed) % count;
  for (let probe = 0; probe < Math.min(count, probes); probe++) {
    const index = (start + probe) % count;
    const key = keyOf(index);
    if (taken.has(key)) continue;
    const allocation = take(context, key);
    if (allocation !== undefined) return { index, allocation };
  }
  return undefined;
}

/** Allocates the requested address, or else a free address from the first range that is not full. */
function allocateAddress(
  ranges: readonly string[],
  asked: string | undefined,
  network: ZoneNetwork,
  context: AllocationContext,
): readonly [string, Allocation] {
  const names = ranges.join(', ');
  if (asked !== undefined) {
    const address = parseAddress(asked);
    if (address === undefined || !ranges.some((range) => isInside(parseCidr(range)!, address))) {
      throw refuse(
        'spec.clusterIPs',
        `Invalid value: ["${asked}"]: failed to allocate IP ${asked}: ` +
          `the provided IP is not in the valid range; the range of valid IPs is ${names}`,
      );
    }
    const allocation = isReserved(formatAddress(address), network, context)
      ? undefined
      : take(context, keyAsked(asked));
    if (allocation === undefined) {
      throw refuse(
        'spec.clusterIPs',
        `Invalid value: ["${asked}"]: failed to allocate IP ${asked}: provided IP is already allocated`,
      );
    }
    return [asked, allocation];
  }
  const reserved = new Set([dnsAddressOf(network), apiAddressOf(network)].map(addressKey));
  for (const range of ranges.map((name) => parseCidr(name)!)) {
    const addressOf = (index: number): string =>
      formatAddress(addressAt(range, FIRST_OFFSET + index));
    const keyOf = (index: number): string => addressKey(addressOf(index));
    const found = search(context, countIn(range), ADDRESS_PROBES_LIMIT, keyOf, reserved);
    if (found !== undefined) return [addressOf(found.index), found.allocation];
  }
  throw refuse('spec.clusterIP', `no address of ${names} is free: add a range, as a ServiceCIDR`);
}

/** How many addresses the smallest of the zone's own ranges has for Services. */
export const serviceAddressCount = ({ services }: ZoneNetwork): number =>
  Math.min(...services.map((range) => countIn(parseCidr(range)!)));

/** Allocates a further address for a Service, other than those in `taken`; undefined if the range is full. */
export function allocateAlias(
  name: string,
  context: AllocationContext,
  taken: ReadonlySet<string>,
): { readonly address: string; readonly allocation: Allocation } | undefined {
  const range = parseCidr(name)!;
  const network = networkOf(context.view);
  const reserved = new Set(
    [dnsAddressOf(network), apiAddressOf(network), ...taken].map(addressKey),
  );
  const has = (key: string): boolean =>
    reserved.has(key) || context.view.get(key)?.value === context.uid;
  const addressOf = (index: number): string =>
    formatAddress(addressAt(range, FIRST_OFFSET + index));
  const keyOf = (index: number): string => addressKey(addressOf(index));
  const found = search(context, countIn(range), ADDRESS_PROBES_LIMIT, keyOf, { has });
  return found && { address: addressOf(found.index), allocation: found.allocation };
}

/** The ranges that new addresses come from, and the condition that none of them is closed concurrently. */
function openRanges(view: StoreView): readonly [readonly string[], Allocation] {
  const added = addedRanges(view);
  const open = Object.keys(added).filter((range) => added[range] === 'open');
  const compare = open.length > 0 ? [unchangedKey(view, addedRangesKey)] : [];
  return [[...networkOf(view).services, ...open], { compare, success: [] }];
}

/** Allocates an address that is none of the Service's pod aliases. Throws `invalid` if all ranges are full. */
export function allocateVirtualIp(
  family: string,
  context: AllocationContext,
): { readonly address: string; readonly allocation: Allocation } {
  const [ranges, stillOpen] = openRanges(context.view);
  for (const range of ranges.filter((one) => familyOf(one) === family)) {
    const found = allocateAlias(range, context, new Set());
    if (found) return { ...found, allocation: joinAllocations([found.allocation, stillOpen]) };
  }
  throw refuse('metadata.annotations', 'no virtual IP is free: add a range, as a ServiceCIDR');
}

/** A Service that drops its second IP family need not clear that family's fields itself. */
function narrowed(spec: ServiceSpec, { view, uid }: AllocationContext): ServiceSpec {
  const [first = '', second] = requestedAddresses(spec);
  const isOwn = second !== undefined && view.get(keyAsked(second))?.value === uid;
  if (spec.ipFamilyPolicy !== 'SingleStack' || !isOwn) return spec;
  return { ...spec, clusterIPs: [first], ipFamilies: [familyOf(first)] };
}

function allocateClusterAddresses(
  given: ServiceSpec,
  context: AllocationContext,
): readonly [Partial<ServiceSpec>, readonly Allocation[]] {
  if (given.type === 'ExternalName') return [{}, []];
  const spec = narrowed(given, context);
  const network = networkOf(context.view);
  const families = familiesOf(spec, network.services.map(familyOf));
  if (spec.clusterIP === 'None') return [{ ...families, clusterIPs: ['None'] }, []];
  const asked = requestedAddresses(spec);
  const [open, stillOpen] = openRanges(context.view);
  const found = families.ipFamilies.map((family, index) => {
    const ranges = open.filter((one) => familyOf(one) === family);
    return allocateAddress(ranges, asked[index], network, context);
  });
  const clusterIPs = found.map(([address]) => address);
  return [
    { ...families, clusterIP: clusterIPs[0]!, clusterIPs },
    [...found.map(([, allocation]) => allocation), stillOpen],
  ];
}

/** Allocates the requested node port, or else a free node port that is not in `taken`. */
function allocatePort(
  field: string,
  asked: number | undefined,
  context: AllocationContext,
  taken: ReadonlySet<string>,
): { readonly port: number; readonly key: string; readonly allocation: Allocation } {
  if ((asked ?? 0) === 0) {
    const keyOf = (offset: number): string => nodePortKey(FIRST_NODE_PORT + offset);
    const found = search(context, NODE_PORT_COUNT, NODE_PORT_COUNT, keyOf, taken);
    if (found === undefined) throw refuse(field, 'no node port is free');
    const { index, allocation } = found;
    return { port: FIRST_NODE_PORT + index, key: keyOf(index), allocation };
  }
  const port = asked!;
  if (port < FIRST_NODE_PORT || port >= FIRST_NODE_PORT + NODE_PORT_COUNT) {
    throw refuse(
      field,
      `Invalid value: ${port}: provided port is not in the valid range. The range of valid ports is 30000-32767`,
    );
  }
  const key = nodePortKey(port);
  const allocation = take(context, key);
  if (allocation !== undefined) return { port, key, allocation };
  throw refuse(field, `Invalid value: ${port}: provided port is already allocated`);
}

function allocatePorts(
  spec: ServiceSpec,
  context: AllocationContext,
): readonly [Partial<ServiceSpec>, readonly Allocation[]] {
  const isOpen = spec.type === 'NodePort' || spec.type === 'LoadBalancer';
  if (!isOpen || spec.ports === undefined) return [{}, []];
  const { healthCheckNodePort: health } = spec;
  const allocations = new Map<string, Allocation>();
  const askedKeys = [health, ...spec.ports.map(({ nodePort }) => nodePort)].map((port = 0) =>
    nodePortKey(port),
  );
  const give = (field: string, asked: number | undefined, seed: string): number => {
    const own = { ...context, seed: `${context.seed}/${seed}` };
    const taken = new Set([...allocations.keys(), ...askedKeys]);
    const { port, key, allocation } = allocatePort(field, asked, own, taken);
    allocations.set(key, allocation);
    return port;
  };
  const hasNone = spec.type === 'LoadBalancer' && spec.allocateLoadBalancerNodePorts === false;
  const ports = spec.ports.map((port, index) => {
    if (hasNone && (port.nodePort ?? 0) === 0) return port;
    const seed = `${port.name ?? ''}/${port.port}`;
    return { ...port, nodePort: give(`spec.ports[${index}].nodePort`, port.nodePort, seed) };
  });
  const healthCheckNodePort = isHealthChecked(spec)
    ? give('spec.healthCheckNodePort', health, 'health')
    : undefined;
  return [
    { ports, ...(healthCheckNodePort === undefined ? {} : { healthCheckNodePort }) },
    [...allocations.values()],
  ];
}

const keysOf = (spec: ServiceSpec | undefined): ReadonlySet<string> => {
  const addresses = requestedAddresses(spec ?? {}).filter((address) => address !== 'None');
  return new Set([
    ...addresses.map(keyAsked),
    ...[spec?.healthCheckNodePort, ...(spec?.ports ?? []).map(({ nodePort }) => nodePort)].flatMap(
      (port = 0) => (port === 0 ? [] : [nodePortKey(port)]),
    ),
  ]);
};

/**
 * Releases the addresses and ports that the old spec has and the new spec lacks; `kept` is undefined for a deleted
 * Service.
 */
export function releaseAddresses(
  old: ServiceSpec | undefined,
  previous: ServiceSpec | undefined,
  context: Pick<AllocationContext, 'view' | 'uid'>,
): Allocation {
  const still = keysOf(previous);
  const freed = [...keysOf(old)].filter((key) => !still.has(key));
  return releaseKeys(freed, context);
}

export function releaseKeys(
  keys: readonly string[],
  context: Pick<AllocationContext, 'view' | 'uid'>,
): Allocation {
  const mine = keys.filter((key) => context.view.get(key)?.value === context.uid);
  return {
    compare: mine.map((key) => ({ target: 'value', key, is: '=', to: context.uid })),
    success: mine.map((key) => ({ type: 'delete', key })),
  };
}

/**
 * Fills in missing addresses and ports of a Service. Throws `invalid`, naming the field, if an address or port is not
 * available.
 */
export function allocateAddresses(
  spec: ServiceSpec,
  context: AllocationContext,
): { readonly spec: ServiceSpec; readonly allocation: Allocation } {
  const [own, addressAllocations] = allocateClusterAddresses(spec, context);
  const [ports, portAllocations] = allocatePorts(spec, context);
  return {
    spec: { ...spec, ...own, ...ports },
    allocation: joinAllocations([...addressAllocations, ...portAllocations]),
  };
}
