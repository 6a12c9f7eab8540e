// Starts what a full peer runs and a witness does not: its Node, its pods, routing, and its candidacy for duties.

import type { PeerOptions } from './peer-options.ts';
import type { PeerPorts } from './peer-ports.ts';
import type { Work, OpenedParts } from './peer-parts.ts';
import { speaks } from '../../consensus/index.ts';
import { clusterKey, nameKey, parseCluster, peersPrefix } from '../zone/pki/records.ts';
import { publishedApis } from '../zone/pki/rotation/rotation.ts';
import { frontProxyDuty } from '../zone/pki/front-proxy/front-proxy-actor.ts';
import { signingDuty } from '../zone/pki/signing/signing-actor.ts';
import { addressingDuties } from '../zone/routing/addressing/addressing-duties.ts';
import { availabilityDuty } from '../zone/aggregation/availability-actor.ts';
import { backupDuty } from '../zone/backup/backup-actor.ts';
import { containersActor } from '../node/containers/containers-actor.ts';
import { awaitFormerHolder } from '../node/containers/fencing/writer-lease.ts';
import { createFencedDriver } from '../node/containers/fencing/fenced-driver.ts';
import { nodeStatusActor } from '../node/containers/node-status/node-status-actor.ts';
import { reservationActor } from '../node/containers/node-status/reservation-actor.ts';
import { pressureActor } from '../node/containers/pressure/pressure-actor.ts';
import { keepNode, takePlace } from '../node/containers/node-status/node-registration.ts';
import { createNodeDevices } from '../node/containers/devices/node-devices.ts';
import { localProvisioner } from '../node/storage/local/local-provisioner.ts';
import { createNodeVolumes } from '../node/containers/volumes/node-volumes.ts';
import { API_SERVICE, CLUSTER_DOMAIN } from '../objects/routing/cluster-addresses.ts';
import { reservedIn } from '../objects/routing/reserved-addresses.ts';
import { troubleWithPods } from '../objects/routing/range-choice.ts';
import { apiAddressOf, dnsAddressOf, networkOf } from '../objects/routing/zone-network.ts';
import type { PodStreams } from '../objects/containers/pod-streams.ts';
import type { AskService } from '../objects/routing/services/service-client.ts';
import { controllerDuty } from '../zone/duties/controller-actor.ts';
import { dutyActor } from '../zone/duties/duty-actor.ts';
import type { DutyDefinition } from '../zone/duties/duty.ts';
import { fromItsLevelOn } from '../zone/duties/format-level-gate.ts';
import { runtimeHandlerOf } from '../objects/containers/runtime-handler.ts';
import { quantityUnits } from '../values/quantity.ts';
import { followingDuties } from '../zone/federation/mirroring/mirroring-duties.ts';
import { sharesDuties } from '../zone/federation/distribution/distribution-duties.ts';
import type { SharesParts } from '../zone/federation/distribution/distribution-duties.ts';
import { storageMigrationDuty } from '../zone/replication/definitions/storage-migration-actor.ts';
import type { Convert } from '../objects/conversion/conversion.ts';
import type { LeafSource } from '../promql/leaf.ts';
import { replicationDuties } from '../zone/replication/replication-duties.ts';
import { openPackets } from '../node/routing/nftables/open-nftables.ts';
import { createFrontBoard } from '../node/routing/listener-status.ts';
import { founder } from '../zone/duties/bootstrap-controller.ts';
import { clusterPolicyFounding } from '../zone/routing/policies/cluster-policy-bootstrap.ts';
import { alertDuties } from '../zone/health/alert-duties.ts';
import { ingressDuties } from '../zone/ingress/ingress-duties.ts';
import { charterDuty } from '../zone/federation/charter/charter-duty.ts';
import { entryDuty } from '../zone/federation/charter/entry-actor.ts';
import { alertWork } from './health/alerts.ts';
import { serveVolumes } from './backup/volume-reading.ts';
import { spawnIngress } from './ingress/feature.ts';
import { spawnArchive } from './logs/feature.ts';
import { shareImages, spawnKeptImages } from './images/feature.ts';
import { createLateWriter } from './federation/write-replay.ts';
import { openPodAccess, registrationOf } from './containers/node-basics.ts';
import { obeyPolicies } from './routing/network-policies.ts';
import { joinPods, openPodNetwork, spawnPodNetwork } from './routing/pod-network.ts';
import { signersBy } from './containers/pod-signers.ts';
import { openProbe } from './health/probe/node-probe.ts';
import { spawnRouting } from './routing/services.ts';
import { supervision } from './supervision.ts';
import { openBroughtVolumes } from './storage/volume-attachers.ts';
import { openCopies } from './storage/volume-replicas.ts';
import { zoneEntry } from './federation/zone-entry.ts';
import { rebalanceDuty } from '../zone/scheduling/rebalance/rebalance-actor.ts';
import { schedulingDuties } from '../zone/scheduling/scheduler-actor.ts';
import { storageDuties } from '../zone/storage/storage-duties.ts';
import { endpointHealthActor } from '../node/metrics/telemetry/endpoint-health-actor.ts';
import { nodeFactsActor } from '../node/metrics/telemetry/node-facts-actor.ts';
import { priceActor } from '../node/metrics/telemetry/price-actor.ts';
import { createUsageCollection } from '../node/metrics/telemetry/usage-collection.ts';
import type { Fencing } from './containers/fencing.ts';
import type { Clock } from '../../runtime/index.ts';

/** Takes addresses and starts to register the Node. Resolves with undefined if the peer ended before. */
export async function takeUpWork(
  options: PeerOptions,
  ports: PeerPorts,
  parts: OpenedParts,
  signal: AbortSignal,
): Promise<Work | undefined> {
  const { clock, random, log, services } = ports;
  const { store, objects, mesh } = parts;
  const registration = registrationOf(ports, parts, signal);
  const self = { name: options.name, peerId: mesh.self };
  const place = await takePlace(registration, self);
  await awaitFormerHolder({ view: store.view, node: self.name, peer: mesh.self }, ports, signal);
  if (place === undefined || signal.aborted) return undefined;
  mesh.setFacts({ nodeAddress: place.nodeAddress });
  const podNetwork = openPodNetwork(ports);
  // The driver may have logs for it as soon as it opens.
  const logs = ports.pods.openLogs?.();
  const joined = joinPods(ports.pods.createDriver(place.loopbackRange), podNetwork);
  const { driver, images } = await shareImages(joined, ports, parts);
  const disk = ports.pods.createVolumeDisk(driver);
  const copies = openCopies(options.name, ports, parts);
  const brought = openBroughtVolumes(options.name, ports, parts, driver, copies.bringers);
  const { createPodKey } = ports.pods;
  const volumes = createNodeVolumes({
    nodeName: options.name,
    hostIP: place.nodeAddress,
    objects: objects.view,
    disk,
    ...(brought !== undefined && { brought }),
    ...(createPodKey !== undefined && { signers: signersBy(createPodKey, parts) }),
    signToken: ports.api.accountTokens.sign,
    isAgeing: ports.api.accountTokens.isAgeing,
    clock,
    random,
    log: log.child({ part: 'volumes' }),
  });
  const opened = ports.pods.openDevices?.();
  const devices =
    opened &&
    createNodeDevices({
      ...opened,
      nodeName: options.name,
      objects: objects.view,
      canGive: (pod) => {
        const handler = runtimeHandlerOf(pod, objects.view);
        return (driver.forHandler?.(handler) ?? driver).images !== undefined;
      },
      log: log.child({ part: 'devices' }),
    });
  const fronts = createFrontBoard();
  const network = networkOf(store.view);
  const { openServiceRange, networksInUse } = services.clusterNetwork ?? {};
  const [range, second] = await Promise.all(
    openServiceRange === undefined ? [] : network.services.map(openServiceRange),
  );
  const used = (await networksInUse?.()) ?? [];
  if (second?.ok === false) {
    log.warn('Services have no addresses of the second family here', { why: second.error.message });
  }
  const rangeTrouble = range?.ok === false ? range.error.message : undefined;
  if (rangeTrouble !== undefined) {
    log.warn('pods here do not reach Services by cluster address or name', { why: rangeTrouble });
  }
  const openMachine = range?.ok === true ? services.clusterNetwork?.openPackets : undefined;
  const packets =
    openMachine && (await openPackets(openMachine, () => networkOf(store.view), clock, log));
  const podRangeTrouble = troubleWithPods(network.pods, used);
  if (podRangeTrouble !== undefined) {
    log.warn('this machine does not reach all pods of others', { why: podRangeTrouble });
  }
  const access = openPodAccess(options.name, parts, driver);
  const { judge } = access;
  const node = keepNode(registration, {
    ...self,
    ...place,
    zone: options.zone,
    version: options.version,
    labels: options.labels,
    taints: options.taints,
    drivers: [driver.name],
    api: options.api.replace('https://', ''),
    price: options.price,
    machine: ports.machine.description,
    localStorageBytes: await disk.claimCapacityBytes(),
    reserved: reservedIn(used),
  });
  return {
    ...access,
    place,
    images,
    disk,
    volumes,
    leaveCopies: copies.leave,
    devices,
    logs,
    fronts,
    packets,
    proxy: services.createProxy?.(place.nodeAddress),
    hasClusterAddresses: range?.ok === true,
    rangeTrouble,
    podRangeTrouble,
    probe: openProbe({ node: options.name, ...place, driver, judge }, ports, parts),
    podNetwork,
    ...node,
  };
}

/** Starts the actors for this peer's pods and for Services. */
export function spawnWork(
  options: PeerOptions,
  ports: PeerPorts,
  parts: OpenedParts,
  work: Work,
  { guard }: Fencing,
): void {
  const { system, mesh, store, objects } = parts;
  const { place, driver, disk, volumes, devices, logs, hasClusterAddresses, packets } = work;
  // Until the zone has answered, this peer's copy of the log may be old.
  const tellCurrent = packets?.rules.expect('the zone');
  void work.registered.then(tellCurrent);
  let listed = (): void => undefined;
  const engine = new Promise<void>((resolve) => (listed = resolve));
  const health = system.spawn(
    'endpoint-health',
    endpointHealthActor,
    { node: options.name, view: objects.view, mesh, current: work.registered, engine },
    supervision,
  );
  system.spawn(
    'node-facts',
    nodeFactsActor,
    { name: options.name, view: objects.view, mesh },
    supervision,
  );
  const { name: node } = options;
  const { readPrice } = ports.machine;
  if (readPrice !== undefined) {
    system.spawn('price', priceActor, { name: node, objects, read: readPrice }, supervision);
  }
  const network = networkOf(store.view);
  const { dns, files } = ports.pods;
  const staticPods = work.probe?.pods.source ?? ports.pods.staticPods;
  const containers = system.spawn(
    'containers',
    containersActor,
    {
      nodeName: node,
      peer: mesh.self,
      hostIP: place.nodeAddress,
      api: hasClusterAddresses
        ? `${apiAddressOf(network)}:${API_SERVICE.port}`
        : options.api.replace('https://', ''),
      driver: createFencedDriver(obeyPolicies(node, ports, parts, work, listed), guard),
      memoryBytes: quantityUnits(ports.machine.description.capacity.memory),
      cpus: quantityUnits(ports.machine.description.capacity.cpu),
      prober: ports.pods.createProber(driver),
      ...(dns !== undefined && { dns }),
      ...(hasClusterAddresses && {
        clusterDns: { servers: [dnsAddressOf(network)], domain: CLUSTER_DOMAIN },
      }),
      volumes,
      ...(devices !== undefined && { devices }),
      ...(files !== undefined && { files }),
      ...(staticPods !== undefined && { staticPods }),
      objects,
      store,
      tellServing: (uid, isServing) => health.tell({ type: 'serves', uid, isServing }),
    },
    supervision,
  );
  work.probe?.pods.onChange(() => containers.tell({ type: 'read-statics' }));
  system.spawn(
    'local-provisioner',
    localProvisioner,
    { nodeName: options.name, objects, store, disk, volumes },
    supervision,
  );
  const status = system.spawn(
    'node-status',
    nodeStatusActor,
    { name: node, objects, driver },
    supervision,
  );
  spawnIngress(node, parts, work, (standing) => status.tell({ type: 'ingress', standing }));
  const readMachine = ports.machine.createReader(driver);
  system.spawn(
    'pressure',
    pressureActor,
    {
      nodeName: node,
      view: objects.view,
      driver,
      readMachine,
      readDisk: async (pod) => {
        const used = await volumes.usage(pod);
        const otherBytes = (await driver.diskUsage?.(pod.metadata?.uid ?? '')) ?? 0;
        return { volumes: used.ok ? used.value : [], otherBytes };
      },
      ...(logs !== undefined && { shrinkLogs: logs.shrink }),
      evict: (victim) => containers.tell({ type: 'evict', victim }),
      report: (pressures) => status.tell({ type: 'pressures', pressures }),
    },
    supervision,
  );
  const reservation = { name: node, store, objects, machine: ports.machine };
  system.spawn('reservation', reservationActor, reservation, supervision);
  serveVolumes(parts, work, ports);
  spawnKeptImages(parts, work);
  spawnArchive(node, parts, work);
  spawnRouting(options, ports, parts, work);
  spawnPodNetwork(options, parts, work);
}

/** All singleton duties of the zone. */
export function zoneDuties(
  { hasControllers }: PeerOptions,
  parts: OpenedParts,
  { api, services }: PeerPorts,
  clock: Clock,
  offerHere: SharesParts['offerHere'],
  ask: AskService,
  convert: Convert,
  series: () => LeafSource,
  readLog: PodStreams['logs'],
): readonly DutyDefinition[] {
  const { system, mesh, store, objects, ties, charter } = parts;
  const { certificates, backups, frontProxyKeys, acme, tellReceiver } = api;
  const apiAuthority = (): string | undefined => {
    const cluster = store.view.get(clusterKey);
    return cluster === undefined ? undefined : publishedApis(parseCluster(cluster.value));
  };
  const usage = createUsageCollection({ system, mesh, clock });
  const isMember = (node: string): boolean => store.view.get(nameKey(node)) !== undefined;
  return [
    ...replicationDuties(
      store,
      objects,
      usage,
      apiAuthority,
      () => speaks(store.view, 'kubernetes-slices'),
      { series, ask },
      hasControllers === false,
    ),
    ...addressingDuties(store, objects, { isMember, prefix: nameKey('') }, services.ownPorts),
    ...schedulingDuties(store, objects, mesh),
    charterDuty(parts),
    entryDuty({
      store,
      charter: parts.charter,
      mesh,
      ties,
      entry: () => zoneEntry(store, mesh),
      from: [clusterKey, peersPrefix],
    }),
    rebalanceDuty({ store, objects, mesh }),
    controllerDuty(founder(clusterPolicyFounding, store.view), objects),
    ...storageDuties(store, objects),
    ...ingressDuties(store, objects, acme),
    ...sharesDuties({ store, objects, ties, clock, offerHere }),
    ...followingDuties({
      store,
      objects,
      ties,
      charter,
      writeLate: createLateWriter(ties, clock),
    }),
    ...(certificates === undefined ? [] : [signingDuty(objects, certificates)]),
    ...(frontProxyKeys === undefined ? [] : [frontProxyDuty(objects, frontProxyKeys)]),
    availabilityDuty(objects, ask),
    storageMigrationDuty(objects, convert),
    ...(tellReceiver === undefined
      ? []
      : alertDuties(store, objects, alertWork(parts, tellReceiver, readLog, clock))),
    ...(backups === undefined ? [] : [backupDuty(store, objects, backups(parts))]),
  ];
}

/** Starts one actor per duty. It runs the duty if this peer is chosen for it. */
export function spawnDuties(
  { system, mesh, store }: OpenedParts,
  duties: readonly DutyDefinition[],
): void {
  for (const duty of duties) {
    const definition = fromItsLevelOn(duty, store);
    system.spawn(`duty-${definition.name}`, dutyActor, { definition, store, mesh }, supervision);
  }
}
