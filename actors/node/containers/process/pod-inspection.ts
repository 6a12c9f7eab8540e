// Measures the resources that pods' processes use, and finds those that listen on all addresses.

import type { ContainerUsage, WildcardListener } from '../driver/container-driver.ts';
import type { KeeperPod } from './keeper-pod.ts';
import { processesOf, socketInodes, wildcardSockets } from './process-table.ts';

interface Owner {
  readonly podUid: string;
  readonly name: string;
}

/**
 * Adds up the processes of each running container. The CPU time of a process whose parent did not wait for it is lost,
 * but the result never falls.
 */
export function createUsageMeter(): (pods: readonly KeeperPod[]) => Promise<ContainerUsage[]> {
  let before = new Map<number, number>();
  return async (pods) => {
    const owners = ownersByLeader(pods);
    const sums = new Map(
      [...owners.keys()].map((leader) => [leader, { cpuMs: 0, bytes: 0, pids: 0 }]),
    );
    for (const { leader, cpuMs, memoryBytes } of await processesOf(new Set(owners.keys()))) {
      const sum = sums.get(leader)!;
      sum.cpuMs += cpuMs;
      sum.bytes += memoryBytes;
      sum.pids++;
    }
    const next = new Map<number, number>();
    const usage = [...owners].map(([leader, owner]) => {
      const sum = sums.get(leader)!;
      const cpuMs = Math.max(sum.cpuMs, before.get(leader) ?? 0);
      next.set(leader, cpuMs);
      return { ...owner, cpuMs, memoryBytes: sum.bytes, pids: sum.pids };
    });
    before = next;
    return usage;
  };
}

/** Checks the table of listening sockets first, since usually nothing listens on all addresses. */
export async function findWildcardListeners(
  pods: readonly KeeperPod[],
): Promise<readonly WildcardListener[]> {
  if (pods.length === 0) return [];
  const sockets = new Map((await wildcardSockets()).map(({ inode, port }) => [inode, port]));
  if (sockets.size === 0) return [];
  const owners = ownersByLeader(pods);
  const found: WildcardListener[] = [];
  for (const { pid, leader } of await processesOf(new Set(owners.keys()))) {
    for (const inode of await socketInodes(pid)) {
      const port = sockets.get(inode);
      if (port !== undefined) found.push({ podUid: owners.get(leader)!.podUid, port, pid });
    }
  }
  return found;
}

function ownersByLeader(pods: readonly KeeperPod[]): Map<number, Owner> {
  return new Map(
    pods.flatMap((pod) =>
      pod.leaders().map(({ pid, name }): [number, Owner] => [pid, { podUid: pod.uid, name }]),
    ),
  );
}
