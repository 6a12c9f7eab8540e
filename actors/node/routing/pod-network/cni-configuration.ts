// The configuration of the pod network that a container engine reads (CNI). Pure.

import { POD_MTU } from './overlay-links.ts';

/** host-local keeps its files in a directory of this name. */
export const NETWORK_NAME = 'skein';

/**
 * `ptp` gives each pod its own veth pair, so all packets pass the machine's rules, even between two local pods.
 * `addresses` is a directory that is empty after a reboot, since nothing else frees the addresses of earlier pods.
 */
export function engineConfiguration(ranges: readonly string[], addresses: string): string {
  const everywhere = ranges.map((range) => ({ dst: range.includes(':') ? '::/0' : '0.0.0.0/0' }));
  const ipam = {
    type: 'host-local',
    dataDir: addresses,
    ranges: ranges.map((subnet) => [{ subnet }]),
    routes: everywhere,
  };
  const plugins = [{ type: 'ptp', ipMasq: false, mtu: POD_MTU, ipam }];
  return `${JSON.stringify({ cniVersion: '0.4.0', name: NETWORK_NAME, plugins }, undefined, 2)}\n`;
}
