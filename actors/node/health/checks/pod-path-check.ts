// Finds pairs of machines whose pods cannot exchange MTU-sized packets, or can do so only through the mesh.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';
import type { MachineSurvey } from '../machine-survey.ts';
import { listText, openingRemedy } from '../../../objects/routing/firewall-remedies.ts';

/** The network interface for pod traffic that is tunnelled over the mesh; see actors/node/routing/pod-network/. */
const MESH_LINK = 'skein-mesh';
const DEFAULT_PORT = 7_480;

type Machines = ReadonlyMap<string, MachineSurvey | undefined>;

/** Firewalls deny incoming traffic by default, including traffic from the pod network's links. */
function openPorts(machines: Machines, names: readonly string[], port = DEFAULT_PORT): string {
  const openings = [{ ports: `${port}-${port + 2}`, protocol: 'udp' }] as const;
  const remedies = Map.groupBy(names.toSorted(), (name) =>
    openingRemedy(machines.get(name), openings),
  );
  return [...remedies].map(([remedy, at]) => `on ${listText(at)}: ${remedy}`).join('; ');
}

function provideWireGuard(machines: Machines, names: readonly string[]): string {
  const lacking = (lack: string): readonly string[] =>
    names.filter((name) => machines.get(name)?.wireGuardLack === lack);
  const modules = lacking('module');
  const tools = lacking('tools');
  const steps = [
    ...(modules.length > 0 ? [`boot a kernel with WireGuard on ${listText(modules)}`] : []),
    ...(tools.length > 0 ? [`install wireguard-tools on ${listText(tools)}`] : []),
  ];
  // A peer that has not responded has reported nothing.
  const unknown = 'check that both have wireguard-tools and a kernel with WireGuard';
  return `${steps.join(', ') || unknown}, and restart the peers there`;
}

export const podPathCheck: Check = ({ peers }) => {
  const machines: Machines = new Map(peers.map(({ name, machine }) => [name, machine]));
  const closed = peers.flatMap(({ name, machine }) =>
    (machine?.podWays ?? [])
      .filter(({ isOpen }) => !isOpen)
      .map(({ node, link, mtu, port }): CheckResult => ({
        check: 'pod ways',
        severity: 'fault',
        peers: [name, node],
        sentence: `a probe of ${mtu} bytes from ${name} to the pods of ${node} gets no reply over ${link}`,
        remedy: `look for a firewall ${openPorts(machines, [name, node], port)}`,
      })),
  );
  const carried = peers.flatMap(({ name, machine }) =>
    (machine?.podWays ?? [])
      .filter(({ isOpen, link }) => isOpen && link === MESH_LINK)
      .map((path) => ({ name, way: path })),
  );
  // Lists each pair of machines once, although both ends report the path.
  const pairs = new Map(carried.map((one) => [[one.name, one.way.node].sort().join(), one]));
  const slow = [...pairs.values()].map(({ name, way: { node, hasWire, port } }): CheckResult => ({
    check: 'pod ways',
    severity: 'note',
    peers: [name, node],
    sentence: `packets between pods of ${name} and ${node} are tunnelled through their peer processes, which is slow and stops while either peer restarts`,
    remedy: hasWire
      ? openPorts(machines, [name, node], port)
      : provideWireGuard(machines, [name, node]),
  }));
  return [...closed, ...slow];
};
