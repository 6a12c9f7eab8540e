// Finds pairs of machines whose pods cannot exchange MTU-sized packets, or can do so only through the mesh.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

/** The network interface for pod traffic that is tunnelled over the mesh; see actors/node/routing/pod-network/. */
const MESH_LINK = 'skein-mesh';
const DEFAULT_PORT = 7_480;

/** Firewalls deny incoming traffic by default, including traffic from the pod network's links. */
const openPorts = (port = DEFAULT_PORT): string => {
  const last = port + 2;
  return `ufw allow ${port}:${last}/udp, or firewall-cmd --permanent --add-port=${port}-${last}/udp and firewall-cmd --reload`;
};

export const podPathCheck: Check = ({ peers }) => {
  const closed = peers.flatMap(({ name, machine }) =>
    (machine?.podWays ?? [])
      .filter(({ isOpen }) => !isOpen)
      .map(({ node, link, mtu, port }): CheckResult => ({
        check: 'pod ways',
        severity: 'fault',
        peers: [name, node],
        sentence: `a probe of ${mtu} bytes from ${name} to the pods of ${node} gets no reply over ${link}`,
        remedy: `look for a firewall on both machines: ${openPorts(port)}`,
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
      ? `allow UDP on both: ${openPorts(port)}`
      : 'install wireguard-tools on both, and restart their peers',
  }));
  return [...closed, ...slow];
};
