// Warns of container settings that are valid but probably a mistake. Pure.

import type { Container, ContainerPort, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { fractionWarnings } from './amount-warnings.ts';
import type { Warnings } from './deprecated-names.ts';
import { firstIndex } from '../values/first-index.ts';

interface Placed {
  readonly container: Container;
  readonly path: string;
}

/** All containers of a pod, in the order in which Kubernetes checks them. */
export const containersOf = (spec: PodSpec, path: string): readonly Placed[] =>
  (['initContainers', 'containers', 'ephemeralContainers'] as const).flatMap((list) =>
    ((spec[list] ?? []) as readonly Container[]).map((container, i) => ({
      container,
      path: `${path}.${list}[${i}]`,
    })),
  );

/** A repeated variable causes no warning if it extends the earlier value, as in `$(PATH):/more`. */
function variableWarnings({ env = [] }: Container, path: string): Warnings {
  const seen = new Set<string>();
  return env.flatMap(({ name, value = '', valueFrom }, i) => {
    const isNew = !seen.has(name);
    seen.add(name);
    const earlier = `$(${name})`;
    const adds = valueFrom === undefined && value !== earlier && value.includes(earlier);
    if (isNew || adds) return [];
    const text = 'hides previous definition of';
    return [`${path}.env[${i}]: ${text} "${name}", which may be dropped when using apply`];
  });
}

interface Port {
  readonly port: ContainerPort;
  readonly path: string;
}

/** Compares two ports with the same number and protocol. */
function between({ port }: Port, { port: other, path }: Port): Warnings {
  const hostPort = port.hostPort ?? 0;
  const otherHostPort = other.hostPort ?? 0;
  const hostIp = port.hostIP ?? '';
  const otherHostIp = other.hostIP ?? '';
  if (hostIp === otherHostIp && hostPort === otherHostPort) {
    return [`duplicate port definition with ${path}`];
  }
  if (hostPort === 0 || otherHostPort === 0) return [`overlapping port definition with ${path}`];
  const isOneAnywhere = (hostIp === '') !== (otherHostIp === '');
  return hostPort === otherHostPort && isOneAnywhere
    ? [`dangerously ambiguous port definition with ${path}`]
    : [];
}

/** A port is compared with only this many earlier ports that have the same number. */
const ALIKE_LIMIT = 4;

function portWarnings(ports: readonly Port[]): Warnings {
  const alike = new Map<string, Port[]>();
  const overlaps = ports.flatMap((one) => {
    const key = `${one.port.containerPort}/${one.port.protocol ?? 'TCP'}`;
    const others = alike.get(key) ?? [];
    if (others.length < ALIKE_LIMIT) alike.set(key, [...others, one]);
    return others.flatMap((other) => between(one, other).map((text) => `${one.path}: ${text}`));
  });
  const portNames = ports.map(({ port }) => port.name);
  const hosts = ports.flatMap(({ port, path }) => {
    const { name = '', containerPort, protocol = 'TCP', hostPort = 0, hostIP = '' } = port;
    if (hostIP === '' || hostPort !== 0) return [];
    const fields = `Name:${name} HostPort:0 ContainerPort:${containerPort} Protocol:${protocol}`;
    return [`${path}: hostIP set without hostPort: {${fields} HostIP:${hostIP}}`];
  });
  const names = ports.flatMap(({ port: { name = '' }, path }) => {
    const first = name === '' ? path : ports[firstIndex(portNames, name)]!.path;
    if (first === path) return [];
    const use = `services and probes that select ports by name will use ${first}`;
    return [`${path}: duplicate port name "${name}" with ${first}, ${use}`];
  });
  return [...hosts, ...overlaps, ...names];
}

export function containerWarnings(spec: PodSpec, path: string): Warnings {
  const all = containersOf(spec, path);
  const ports = all.flatMap((one) =>
    (one.container.ports ?? []).map((port, i) => ({ port, path: `${one.path}.ports[${i}]` })),
  );
  return [
    ...all.flatMap(({ container, path: here }) => [
      ...fractionWarnings(container.resources?.limits, `${here}.resources.limits`),
      ...fractionWarnings(container.resources?.requests, `${here}.resources.requests`),
      ...variableWarnings(container, here),
    ]),
    ...portWarnings(ports),
  ];
}
