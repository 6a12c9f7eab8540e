// Probes whether the kernel of an unreachable peer's machine responds: an adapter over node:net.
//
// A kernel completes or refuses a TCP handshake by itself, also for a peer that is paused, starved or dead.

import { lookup } from 'node:dns/promises';
import { connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { parseHostPort, type Member, type HostPort } from '../../../../mesh/index.ts';
import type { ProbeKernel } from './silence-actor.ts';

/** Shorter than a suspicion lasts, so that the result is known when the node is declared lost. */
const PROBE_TIMEOUT_MS = 700;

export const probeKernelByTcp: ProbeKernel = async (member) => {
  const responses = await Promise.all(targetsOf(member).map(responds));
  return responses.includes(true);
};

/**
 * The mesh and API ports at the machine's main address. A paused peer's listen queue may fill up, so one port is not
 * enough. Other addresses are left out: that of a bridge or a pod network may be answered by another machine.
 */
function targetsOf({ facts, addresses }: Member): readonly HostPort[] {
  const api = facts.api === undefined ? [] : [facts.api.replace('https://', '')];
  const targets = [...addresses, ...api].flatMap(parsed).filter(({ host }) => !isLoopback(host));
  return targets.filter(({ host }) => host === targets[0]!.host);
}

function parsed(address: string): readonly HostPort[] {
  try {
    return [parseHostPort(address)];
  } catch {
    // The address of a relay is no address of the machine.
    return [];
  }
}

const isLoopback = (host: string): boolean => host.startsWith('127.') || host === '::1';

/** Whether the address is this machine's own. A response from the local kernel proves nothing about another peer. */
const isOwn = (address: string): boolean =>
  isLoopback(address) ||
  Object.values(networkInterfaces()).some((all) => all?.some((one) => one.address === address));

async function responds({ host, port }: HostPort): Promise<boolean> {
  const found = await lookup(host).catch(() => undefined);
  if (found === undefined || isOwn(found.address)) return false;
  return new Promise((resolve) => {
    const socket = connect({ host: found.address, port });
    const settle = (isUp: boolean): void => {
      socket.destroy();
      resolve(isUp);
    };
    // On a busy machine the timer may fire while the answer waits to be read.
    socket.setTimeout(PROBE_TIMEOUT_MS, () => setImmediate(settle, false));
    socket.on('connect', () => settle(true));
    socket.on('error', ({ code }: NodeJS.ErrnoException) => settle(code === 'ECONNREFUSED'));
  });
}
