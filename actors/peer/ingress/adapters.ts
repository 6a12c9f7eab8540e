// The HTTP proxy of a real machine: where it listens, and where its files are.

import { networkInterfaces } from 'node:os';
import type { Clock } from '../../../runtime/index.ts';
import { createHaproxy } from '../../node/ingress/haproxy/haproxy-http-proxy.ts';
import type { HttpProxy } from '../../node/ingress/http-proxy.ts';
import { createApiAuthority, validity } from '../../zone/pki/x509-authority.ts';
import type { placesIn } from '../host/host-data.ts';
import { runtimePath } from '../host/runtime-directory.ts';

/** Links of containers and tunnels, which nobody outside reaches. */
const INNER_LINKS =
  /^(veth|cni|docker|br-|virbr|flannel|cali|cilium|lxc|kube|nodelocaldns|podman|skein)/;
/** Where pods are processes, only this machine reaches them, and its user may not have the usual ports. */
const OWN_PORTS = { 80: 8_080, 443: 8_443 } as const;
const LIFE_MS = 10 * 365 * 86_400_000;

export interface HostProxyOptions {
  readonly nodeAddress: string;
  /** Others shall reach it, and not only this machine. */
  readonly isOpen: boolean;
  readonly peer: string;
  readonly places: Pick<ReturnType<typeof placesIn>, 'ingress'>;
  readonly clock: Clock;
  /** Where the peer itself listens. */
  readonly ownPorts: readonly number[];
  /**
   * Whether this address is a load balancer's. The kernel leads from it to the machine's own, and a proxy that shall
   * listen at one that has just gone takes nothing new.
   */
  readonly isLent: (address: string) => boolean;
}

export function createHostProxy(options: HostProxyOptions): HttpProxy {
  const { nodeAddress, isOpen, peer, places, clock, ownPorts, isLent } = options;
  const isRoot = process.getuid?.() === 0;
  return createHaproxy({
    // Keys are among the files, and this place is in memory.
    directory:
      isRoot && process.platform === 'linux' ? runtimePath(peer, 'ingress') : places.ingress,
    addresses: () =>
      isOpen ? outerAddresses(nodeAddress).filter((one) => !isLent(one)) : [nodeAddress],
    ports: isOpen ? {} : OWN_PORTS,
    makeCertificate: async () => {
      const made = await createApiAuthority('ingress', validity(clock.wallMs(), LIFE_MS));
      return `${made.certificate}${made.key}`;
    },
    clock,
    ownPorts,
  });
}

/** All by which others may reach this machine; those of one link alone need a name behind them, and are left out. */
function outerAddresses(nodeAddress: string): readonly string[] {
  const found = Object.entries(networkInterfaces())
    .filter(([name]) => !INNER_LINKS.test(name))
    .flatMap(([, addresses = []]) => addresses)
    .filter(({ internal, address }) => !internal && !/^fe[89ab]/i.test(address))
    .map(({ address }) => address);
  return [...new Set([nodeAddress, ...found])].sort();
}
