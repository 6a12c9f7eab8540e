// Builds the endpoint of one pod behind a Service: its address, its ports and whether it is ready.

import type { ServicePort } from 'kubernetes-types/core/v1.d.ts';
import type { Endpoint, EndpointPort } from 'kubernetes-types/discovery/v1.d.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import { familyOf } from '../../../objects/routing/range-rules.ts';
import { isPodReady, isPodTerminal } from '../../../kinds/pod/pod-status.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const ZONE_LABEL = 'topology.kubernetes.io/zone';

/** A pod that a Service selects, with the container ports for the ports of the Service. */
export interface Backend {
  readonly endpoint: Endpoint;
  readonly ports: readonly EndpointPort[];
}

/** The container port for a port of the Service; undefined when no container has a port with that name. */
function targetPort(
  pod: Stored<'Pod'>,
  { port, targetPort: target, protocol }: ServicePort,
): number | undefined {
  if (target === undefined || typeof target === 'number') return target ?? port;
  for (const container of lastingContainers(pod.spec)) {
    for (const known of container.ports ?? []) {
      const isSame = known.name === target && (known.protocol ?? 'TCP') === (protocol ?? 'TCP');
      if (isSame) return known.containerPort;
    }
  }
  return undefined;
}

function portsOf(service: Stored<'Service'>, pod: Stored<'Pod'>): readonly EndpointPort[] {
  return (service.spec?.ports ?? []).flatMap((servicePort) => {
    const port = targetPort(pod, servicePort);
    if (port === undefined) return [];
    const { name, protocol, appProtocol } = servicePort;
    return [
      {
        name: name ?? '',
        protocol: protocol ?? 'TCP',
        port,
        ...(appProtocol === undefined ? {} : { appProtocol }),
      },
    ];
  });
}

/**
 * The endpoint's topology hints, if the Service prefers nearby endpoints: its node and topology zone, or only its
 * topology zone.
 */
function hintsOf(
  { spec }: Stored<'Service'>,
  node: string | undefined,
  zone: string | undefined,
): Pick<Endpoint, 'hints'> {
  const { trafficDistribution = '' } = (spec ?? {}) as { trafficDistribution?: string };
  const isSameNode = trafficDistribution === 'PreferSameNode' && node !== undefined;
  const isSameZone = trafficDistribution !== '' && zone !== undefined;
  if (!isSameNode && !isSameZone) return {};
  const hints = {
    ...(isSameNode && { forNodes: [{ name: node }] }),
    ...(isSameZone && { forZones: [{ name: zone }] }),
  };
  return { hints };
}

/** The pod's addresses that this Service uses: one of each family, or the only one that the pod has. */
export function addressesFor(
  { spec }: Stored<'Service'>,
  { status }: Stored<'Pod'>,
): readonly string[] {
  const main = status?.podIP ?? '';
  const all = status?.podIPs?.map(({ ip = '' }) => ip) ?? [main];
  const wanted = (spec?.ipFamilies ?? ['IPv4']).flatMap(
    (family) => all.find((address) => address !== '' && familyOf(address) === family) ?? [],
  );
  return wanted.length > 0 || main === '' ? wanted : [main];
}

/** The backend for `pod` at one of its addresses; undefined after it has ended. */
export function backendOf(
  service: Stored<'Service'>,
  pod: Stored<'Pod'>,
  node: Stored<'Node'> | undefined,
  address: string,
): Backend | undefined {
  if (isPodTerminal(pod)) return undefined;
  const isTerminating = pod.metadata.deletionTimestamp !== undefined;
  const isServing = isPodReady(pod);
  const isAlwaysReady = service.spec?.publishNotReadyAddresses === true;
  const zone = node?.metadata.labels?.[ZONE_LABEL];
  const { name, namespace, uid } = pod.metadata;
  const targetRef = {
    kind: 'Pod',
    ...(namespace === undefined ? {} : { namespace }),
    ...(name === undefined ? {} : { name }),
    ...(uid === undefined ? {} : { uid }),
  };
  // The pod has a DNS name only under the headless Service that its subdomain names.
  const hasName = pod.spec?.hostname !== undefined && pod.spec.subdomain === service.metadata.name;
  const endpoint: Endpoint = {
    addresses: [address],
    conditions: {
      ready: isAlwaysReady || (isServing && !isTerminating),
      serving: isServing,
      terminating: isTerminating,
    },
    targetRef,
    ...(pod.spec?.nodeName === undefined ? {} : { nodeName: pod.spec.nodeName }),
    ...(zone === undefined ? {} : { zone }),
    ...hintsOf(service, pod.spec?.nodeName, zone),
    ...(hasName ? { hostname: pod.spec.hostname! } : {}),
  };
  return { endpoint, ports: portsOf(service, pod) };
}
