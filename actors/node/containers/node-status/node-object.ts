// Builds this peer's Node object from the state of its machine. Only the peer itself writes it.

import type { Node, Taint } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../../kinds/meta/conditions.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { gitVersionOf } from '../../../values/kubernetes-version.ts';
import { bytesQuantity } from '../../../values/quantity.ts';
import { LOCAL_STORAGE_KEY } from '../../../objects/storage/volume-claims.ts';
import { RESERVED_KEY } from '../../../objects/routing/reserved-addresses.ts';
import { PRICE_KEY } from '../../../objects/scheduling/node-price.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { flagsAnnotation, withoutFlagMarks } from './flag-marks.ts';
import { advertised, withPressures } from './node-report.ts';
import { FURTHER_KEY } from '../../../objects/routing/further-addresses.ts';
import { DETECTED_KEY, publicAddressesOf } from '../../../objects/routing/machine-ports.ts';

/** Quantities of cpu, memory and pods, and of other resources such as ephemeral-storage. */
export type Amounts = Readonly<Record<'cpu' | 'memory' | 'pods', string>> &
  Readonly<Record<string, string>>;

/** The machine's resources and properties, as an adapter reads them. */
export interface Machine {
  readonly capacity: Amounts;
  readonly allocatable: Amounts;
  /** Such as `linux` and `amd64`. */
  readonly operatingSystem: string;
  readonly architecture: string;
  readonly kernelVersion: string;
  readonly bootId: string;
  /** Such as `Debian GNU/Linux 12 (bookworm)`. */
  readonly osImage: string;
  /** Empty when the machine has none. */
  readonly machineId: string;
}

/** The flags of a peer that only set something in its Node. They reach this file without being named on the way. */
export interface NodeSettings {
  /** The cost of this machine per hour, as a decimal number. */
  readonly price?: string | undefined;
  /**
   * The cloud's name for this machine, for `spec.providerID`. `none` leaves the field for a cloud controller to set.
   * Default: the Node keeps its value.
   */
  readonly providerId?: string | undefined;
  /** The Node's `ExternalIP` addresses. Default: those of an earlier start, or else the detected ones. */
  readonly publicAddresses?: readonly string[] | undefined;
  /** Whether a missing flag was unset, so that the Node loses what it set at an earlier start. */
  readonly hasAllFlags?: boolean;
}

export interface NodeSelf extends NodeSettings {
  readonly name: string;
  readonly peerId: string;
  readonly zone: string;
  readonly version: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  readonly drivers: readonly string[];
  /** The `host:port` of the peer's API server. */
  readonly api: string;
  /** Undefined if the node serves the kubelet's endpoints only through the API. */
  readonly kubeletPort?: number | undefined;
  readonly nodeAddress: string;
  readonly detectedPublic?: readonly string[];
  /** All addresses at which the machine may publish ports. */
  readonly publishable?: readonly string[];
  /** Such as `127.70.3.0/24`; undefined when this machine has only one loopback address. */
  readonly loopbackRange?: string | undefined;
  readonly machine: Machine;
  /** The total space for local volumes. */
  readonly localStorageBytes: number;
  /** Addresses in the machine's networks that must not be assigned to a Service. */
  readonly reserved: readonly string[];
}

/** The most further addresses that a Node lists. */
const FURTHER_LIMIT = 64;

/** The annotation with this peer's range of loopback addresses. */
export const LOOPBACK_RANGE_KEY = 'skein.dev/loopback-range';

/** Keeps new pods away from a peer in safe mode. Its next normal start removes the taint. */
export const SAFE_MODE_TAINT: Taint = { key: 'skein.dev/safe-mode', effect: 'NoSchedule' };

/**
 * The Node of a starting peer. Fields that users or controllers manage stay unchanged: cordon, other labels, NotReady.
 */
export function nodeObject(
  self: NodeSelf,
  stored: Stored<'Node'> | undefined,
  nowMs: number,
): Node {
  const { machine, loopbackRange, hasAllFlags = false } = self;
  const existing =
    stored !== undefined && hasAllFlags && isSameMachine(self, stored)
      ? withoutFlagMarks(stored)
      : stored;
  // The pods of an engine get their addresses from its network plugins.
  const podRange = self.drivers.join().includes('cri') ? undefined : loopbackRange;
  const { providerID: _known, ...spec } = existing?.spec ?? {};
  const providerID = providerIdOf(self, existing);
  const {
    [DETECTED_KEY]: detectedBefore,
    [FURTHER_KEY]: _further,
    ...annotations
  } = existing?.metadata.annotations ?? {};
  const isKept =
    isSameMachine(self, existing) &&
    !hasAllFlags &&
    publicAddressesOf(existing).join() !== (detectedBefore ?? '');
  const given = self.publicAddresses ?? (isKept ? publicAddressesOf(existing) : undefined);
  const detected = given === undefined ? (self.detectedPublic ?? []) : [];
  const publicAddresses = given ?? detected;
  const further = (self.publishable ?? [])
    .filter((address) => address !== self.nodeAddress && !publicAddresses.includes(address))
    .slice(0, FURTHER_LIMIT);
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      ...existing?.metadata,
      name: self.name,
      labels: { ...existing?.metadata.labels, ...ownLabels(self) },
      annotations: {
        ...annotations,
        ...(detected.length > 0 && { [DETECTED_KEY]: detected.join() }),
        ...(further.length > 0 && { [FURTHER_KEY]: further.join() }),
        ...(hasAllFlags && flagsAnnotation(self)),
        'skein.dev/peer-id': self.peerId,
        'skein.dev/drivers': self.drivers.join(','),
        [LOCAL_STORAGE_KEY]: bytesQuantity(self.localStorageBytes),
        'skein.dev/api': self.api,
        ...(self.reserved.length > 0 && { [RESERVED_KEY]: self.reserved.join(',') }),
        ...(loopbackRange === undefined ? {} : { [LOOPBACK_RANGE_KEY]: loopbackRange }),
        ...(self.price === undefined ? {} : { [PRICE_KEY]: self.price }),
      },
    },
    spec: {
      ...spec,
      ...(podRange === undefined ? {} : { podCIDR: podRange, podCIDRs: [podRange] }),
      ...(providerID !== undefined && { providerID }),
      ...taintsOf(self, existing),
    },
    status: {
      ...existing?.status,
      capacity: { ...advertised(existing?.status?.capacity), ...machine.capacity },
      allocatable: { ...advertised(existing?.status?.capacity), ...machine.allocatable },
      addresses: [
        { type: 'InternalIP', address: self.nodeAddress },
        ...publicAddresses.map((address) => ({ type: 'ExternalIP', address })),
        { type: 'Hostname', address: self.name },
      ],
      conditions: conditionsOf(existing, nowMs),
      nodeInfo: nodeInfo(self),
      daemonEndpoints: { kubeletEndpoint: { Port: self.kubeletPort ?? 0 } },
    },
  };
}

function ownLabels(self: NodeSelf): Readonly<Record<string, string>> {
  return {
    'kubernetes.io/hostname': self.name,
    'kubernetes.io/os': self.machine.operatingSystem,
    'kubernetes.io/arch': self.machine.architecture,
    // The older names, which many manifests still select.
    'beta.kubernetes.io/os': self.machine.operatingSystem,
    'beta.kubernetes.io/arch': self.machine.architecture,
    'skein.dev/zone': self.zone,
    'topology.kubernetes.io/region': self.zone,
    ...self.labels,
  };
}

/** The peer's taints replace existing taints with the same key and effect; other taints stay. */
function taintsOf(self: NodeSelf, existing: Stored<'Node'> | undefined): { taints?: Taint[] } {
  const isOwn = ({ key, effect }: Taint): boolean =>
    [...self.taints, SAFE_MODE_TAINT].some((own) => own.key === key && own.effect === effect);
  const others = (existing?.spec?.taints ?? []).filter((taint) => !isOwn(taint));
  const taints = [...others, ...self.taints];
  return taints.length === 0 && existing?.spec?.taints === undefined ? {} : { taints };
}

/** After the Node was created, only the leader changes its Ready condition. A new Node starts as ready. */
function conditionsOf(
  existing: Stored<'Node'> | undefined,
  nowMs: number,
): NonNullable<NonNullable<Node['status']>['conditions']> {
  const known = existing?.status?.conditions;
  if (known !== undefined && findCondition(known, 'Ready') !== undefined) return [...known];
  // Before the first check, the machine is assumed to be under no resource pressure.
  const now = timestamp(nowMs);
  return [
    ...withPressures([], new Set(), nowMs),
    {
      type: 'Ready',
      status: 'True',
      reason: 'PeerReady',
      message: 'the peer has joined its zone',
      lastHeartbeatTime: now,
      lastTransitionTime: now,
    },
  ];
}

const isSameMachine = ({ peerId }: NodeSelf, existing: Stored<'Node'> | undefined): boolean =>
  (existing?.metadata.annotations?.['skein.dev/peer-id'] ?? peerId) === peerId;

/** An id that another program has set stays, but does not outlive its machine. */
function providerIdOf(self: NodeSelf, existing: Stored<'Node'> | undefined): string | undefined {
  const { providerId, peerId } = self;
  const known = isSameMachine(self, existing) ? existing?.spec?.providerID : undefined;
  const own = `skein://${peerId}`;
  if (providerId === 'none') return known === own ? undefined : known;
  return providerId ?? known ?? own;
}

const nodeInfo = ({ machine, version }: NodeSelf) => ({
  architecture: machine.architecture,
  operatingSystem: machine.operatingSystem,
  kernelVersion: machine.kernelVersion,
  osImage: machine.osImage,
  bootID: machine.bootId,
  machineID: machine.machineId,
  systemUUID: machine.machineId,
  containerRuntimeVersion: `skein://${version}`,
  kubeletVersion: gitVersionOf(version),
  kubeProxyVersion: gitVersionOf(version),
});
