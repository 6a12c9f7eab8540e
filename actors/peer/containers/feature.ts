// The containers feature: runs the pods of this node, evicts them under pressure, and reserves memory for the peer.

import { formatHostPort } from '../../../mesh/index.ts';
import type { ActorRef } from '../../../runtime/index.ts';
import { isNodeReady, isNodeShuttingDown } from '../../kinds/core/node-status.ts';
import { containersActor } from '../../node/containers/containers-actor.ts';
import type { ContainersArgs, ContainersMessage } from '../../node/containers/containers-state.ts';
import { createFencedDriver } from '../../node/containers/fencing/fenced-driver.ts';
import { writerLeaseRules } from '../../node/containers/fencing/writer-lease.ts';
import { reservationActor } from '../../node/containers/node-status/reservation-actor.ts';
import { pressureActor } from '../../node/containers/pressure/pressure-actor.ts';
import { endpointHealthActor } from '../../node/metrics/telemetry/endpoint-health-actor.ts';
import { API_SERVICE, CLUSTER_DOMAIN } from '../../objects/routing/cluster-addresses.ts';
import { apiAddressOf, dnsAddressOf, networkOf } from '../../objects/routing/zone-network.ts';
import { quantityUnits } from '../../values/quantity.ts';
import type { Feature, RunningNode } from '../feature.ts';
import type { PeerOptions } from '../peer-options.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { enforcePolicies } from '../network-policies.ts';
import { supervision } from '../supervision.ts';

export const containersFeature: Feature = {
  recordRules: () => writerLeaseRules,
  start: ({ options, ports, parts, node, access, holds }) => {
    const stop = async (): Promise<void> => {
      access?.runningPods.close();
      node?.devices?.close();
      await access?.driver.close();
    };
    if (node === undefined) return { stop };
    const containers = spawnContainers(options, ports, parts, node, holds.drain);
    spawnPressure(options.name, ports, parts, node, containers);
    const { system, store, objects } = parts;
    const reservation = { name: options.name, store, objects, machine: ports.machine };
    system.spawn('reservation', reservationActor, reservation, supervision);
    const shutDown = async (): Promise<void> => {
      ports.log.info('the machine shuts down: stopping its pods');
      // The zone's last address stays published, since resolvers would cache its absence beyond the boot.
      const hasSuccessor = objects.view
        .list('Node')
        .some(
          (one) =>
            one.metadata.name !== options.name && isNodeReady(one) && !isNodeShuttingDown(one),
        );
      if (hasSuccessor) node.status.tell({ type: 'shutdown' });
      await new Promise<void>((settle) => containers.tell({ type: 'shutdown', settle }));
    };
    return { shutDown, stop };
  },
};

function spawnContainers(
  options: PeerOptions,
  ports: PeerPorts,
  deps: OpenedParts,
  work: RunningNode,
  drain: NonNullable<ContainersArgs['drain']>,
): ActorRef<ContainersMessage> {
  const { system, mesh, store, objects } = deps;
  const { addresses, driver, volumes, devices, hasClusterAddresses, fencing } = work;
  const { name: node } = options;
  let listed = (): void => undefined;
  const engine = new Promise<void>((resolve) => (listed = resolve));
  const health = system.spawn(
    'endpoint-health',
    endpointHealthActor,
    { node, view: objects.view, mesh, current: work.registered, engine },
    supervision,
  );
  const network = networkOf(store.view);
  const { dns, files } = ports.pods;
  const staticPods = work.probe?.pods.source ?? ports.pods.staticPods;
  const containers = system.spawn(
    'containers',
    containersActor,
    {
      nodeName: node,
      peer: mesh.self,
      hostIP: addresses.nodeAddress,
      api: hasClusterAddresses
        ? formatHostPort({ host: apiAddressOf(network), port: API_SERVICE.port })
        : options.api().replace('https://', ''),
      driver: createFencedDriver(enforcePolicies(node, ports, deps, work, listed), fencing.guard),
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
      drain,
      reportServing: (uid, isServing) => health.tell({ type: 'serves', uid, isServing }),
    },
    supervision,
  );
  work.probe?.pods.onChange(() => containers.tell({ type: 'read-statics' }));
  return containers;
}

function spawnPressure(
  node: string,
  ports: PeerPorts,
  { system, objects }: OpenedParts,
  { driver, volumes, logs, status }: RunningNode,
  containers: ActorRef<ContainersMessage>,
): void {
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
        const otherBytes = (await driver.diskUsage?.(pod.metadata.uid)) ?? 0;
        return { volumes: used.ok ? used.value : [], otherBytes };
      },
      ...(logs !== undefined && { shrinkLogs: logs.shrink }),
      evict: (victim) => containers.tell({ type: 'evict', victim }),
      report: (pressures) => status.tell({ type: 'pressures', pressures }),
    },
    supervision,
  );
}
