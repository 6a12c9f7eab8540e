// Opens the node of a peer: its addresses, its container driver and what pods need, its Node object, and its fence.

import { awaitFormerHolder } from '../node/containers/fencing/writer-lease.ts';
import {
  maintainNode,
  allocateNodeAddresses,
} from '../node/containers/node-status/node-registration.ts';
import { nodeStatusActor } from '../node/containers/node-status/node-status-actor.ts';
import { createListenerRegistry } from '../node/routing/listener-status.ts';
import { publishableAddresses } from '../objects/routing/further-addresses.ts';
import { networkOf } from '../objects/routing/zone-network.ts';
import { openDevices } from './containers/devices.ts';
import { startFencing, type Fencing } from './containers/fencing.ts';
import { openPodAccess, publishNodeAddress, registrationOf } from './node-basics.ts';
import type { RunningNode, RunningPeer } from './feature.ts';
import { openProbe } from './health/node-probe.ts';
import { shareImages } from './images/feature.ts';
import type { PeerOptions } from './peer-options.ts';
import type { OpenedParts, NodeParts } from '../resources/peer-parts.ts';
import type { PeerPorts } from './peer-ports.ts';
import { joinPods, openPodNetwork } from './routing/pod-network.ts';
import { openServiceNetwork } from './routing/service-network.ts';
import { startSafeNode } from './safe-mode/safe-node.ts';
import { openVolumes } from './storage/feature.ts';
import { supervision } from './supervision.ts';
import { createRemotePodStreams } from './witness.ts';
import type { Ruleset } from '../node/routing/nftables/ruleset.ts';

export interface OpenedNode extends Pick<RunningPeer, 'access' | 'streams'> {
  /** Undefined on a witness and in safe mode. */
  readonly work: NodeParts | undefined;
  /** Undefined on a witness. */
  readonly fencing: Fencing | undefined;
  readonly streams: NodeParts['streams'];
}

/** A witness gets only streams to the pods of other nodes. Resolves with undefined if the peer ended meanwhile. */
export async function openNode(
  options: PeerOptions,
  ports: PeerPorts,
  deps: OpenedParts,
  signal: AbortSignal,
): Promise<OpenedNode | undefined> {
  if (options.isWitness === true) {
    const streams = createRemotePodStreams(options, deps);
    return { work: undefined, access: undefined, fencing: undefined, streams };
  }
  const { safeMode } = options;
  const work = safeMode ? undefined : await openNodeParts(options, ports, deps, signal);
  const access = safeMode ? await startSafeNode(options, safeMode, ports, deps, signal) : work;
  if (access === undefined) return undefined;
  const fencing = await startFencing(options, ports, deps, access);
  return { work, access, fencing, streams: access.streams };
}

/** Undefined on a witness and in safe mode. */
export function runningNode(
  name: string,
  { system, objects }: OpenedParts,
  { work, fencing }: OpenedNode,
): RunningNode | undefined {
  if (work === undefined || fencing === undefined) return undefined;
  const { driver, devices } = work;
  const status = system.spawn(
    'node-status',
    nodeStatusActor,
    { name, objects, driver, devices },
    supervision,
  );
  return { ...work, fencing, status };
}

/** Takes the node's addresses, and starts to register the Node. */
async function openNodeParts(
  options: PeerOptions,
  ports: PeerPorts,
  deps: OpenedParts,
  signal: AbortSignal,
): Promise<NodeParts | undefined> {
  const { store, mesh } = deps;
  const registration = registrationOf(ports, deps, signal);
  const self = { name: options.name, peerId: mesh.self };
  const addresses = await allocateNodeAddresses(registration, self);
  await awaitFormerHolder({ view: store.view, node: self.name, peer: mesh.self }, ports, signal);
  if (addresses === undefined || signal.aborted) return undefined;
  publishNodeAddress(mesh, addresses, signal);
  const podNetwork = openPodNetwork(ports);
  // The log archive is opened first, because the driver may hand over logs as soon as it opens.
  const logs = ports.pods.openLogs?.();
  const joined = joinPods(ports.pods.createDriver(addresses.loopbackRange), podNetwork);
  const { driver, images } = await shareImages(joined, ports, deps);
  const replicaRules = Promise.withResolvers<Ruleset | undefined>();
  const storage = openVolumes(options, ports, deps, { driver, addresses }, replicaRules.promise);
  const devices = openDevices(options.name, ports, deps, driver);
  const { reserved, ...serviceNetwork } = await openServiceNetwork(
    ports,
    deps,
    options.name,
    podNetwork?.hasIpv6,
  );
  replicaRules.resolve(serviceNetwork.nftables?.rules);
  const access = openPodAccess(options.name, deps, driver);
  const { policyEvaluator } = access;
  const kubeletPort = await ports.services.openKubeletPort?.(addresses.nodeAddress);
  const localStorageBytes = await storage.disk.claimCapacityBytes();
  const node = maintainNode(registration, () => ({
    ...options,
    ...self,
    loopbackRange: addresses.loopbackRange,
    nodeAddress: addresses.nodeAddress(),
    detectedPublic: addresses.machine.current().detectedPublic,
    publishable: publishableAddresses(addresses.machine.current(), networkOf(store.view)),
    drivers: [driver.name],
    api: options.api().replace('https://', ''),
    kubeletPort,
    machine: ports.machine.description,
    localStorageBytes,
    reserved,
  }));
  return {
    ...access,
    ...storage,
    ...serviceNetwork,
    ...node,
    addresses,
    images,
    devices,
    logs,
    podNetwork,
    listeners: createListenerRegistry(),
    proxy: ports.services.createProxy?.(addresses.nodeAddress),
    probe: openProbe(
      { node: options.name, nodeAddress: addresses.nodeAddress, driver, policyEvaluator },
      ports,
      deps,
    ),
  };
}
