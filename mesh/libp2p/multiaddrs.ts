// Converts addresses between `host:port`, as people write them, and libp2p's multiaddrs.

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { multiaddr, type Multiaddr } from '@multiformats/multiaddr';
import { SkeinError } from '../../runtime/index.ts';
import type { HostPort } from '../links/host-port.ts';

/** The default port of the mesh. */
export const MESH_PORT = 7460;

/** Reads host, host:port, [v6]:port or a multiaddr with tcp. Throws invalid, naming the text. */
export function parseHostPort(text: string, defaultPort = MESH_PORT): HostPort {
  const invalid = (): SkeinError =>
    new SkeinError(
      'invalid',
      `"${text}" is not an address: use HOST, HOST:PORT or /ip4/HOST/tcp/PORT`,
      {
        address: text,
      },
    );
  if (text.startsWith('/')) {
    const [, kind, host, tcp, port] = text.split('/');
    if (
      host === undefined ||
      tcp !== 'tcp' ||
      !['ip4', 'ip6', 'dns', 'dns4', 'dns6'].includes(kind!)
    ) {
      throw invalid();
    }
    return { host, port: portOf(port, invalid) };
  }
  if (isIP(text) === 6) return { host: text, port: defaultPort };
  const match = /^(?:\[([^\]]+)\]|([^:\s/]+))(?::(\d+))?$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  if (match === null || host === undefined) throw invalid();
  return { host, port: match[3] === undefined ? defaultPort : portOf(match[3], invalid) };
}

/**
 * Names are resolved now, so that the next dial finds a changed address. With `peer`, the address is valid for that
 * peer only. Rejects with unavailable.
 */
export async function toMultiaddr({ host, port }: HostPort, peer?: string): Promise<Multiaddr> {
  let ip = host;
  if (isIP(host) === 0) {
    try {
      ip = (await lookup(host)).address;
    } catch (error) {
      throw new SkeinError('unavailable', `the name ${host} cannot be resolved`, { host }, error);
    }
  }
  const text = `/ip${isIP(ip)}/${ip}/tcp/${port}${peer === undefined ? '' : `/p2p/${peer}`}`;
  return multiaddr(text);
}

/** Undefined when it is not a plain TCP address. */
export function fromMultiaddr(address: Multiaddr): HostPort | undefined {
  const [, kind, host, tcp, port] = address.toString().split('/');
  if ((kind !== 'ip4' && kind !== 'ip6') || tcp !== 'tcp') return undefined;
  return { host: host!, port: Number(port) };
}

function portOf(text: string | undefined, invalid: () => SkeinError): number {
  const port = Number(text);
  if (!Number.isInteger(port) || port < 0 || port > 65_535) throw invalid();
  return port;
}
