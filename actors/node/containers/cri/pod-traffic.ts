// Reads the network counters of pods from /proc/PID/net/dev of their sandbox processes.

import { readFile } from 'node:fs/promises';
import type { PodNetworkUsage } from '../driver/container-driver.ts';
import type { CriClient } from './cri-client.ts';
import type { CriDependencies } from './engine-part.ts';

/** The pod's own interface. Received bytes are the first column, and transmitted bytes the ninth. */
const COUNTERS = /^\s*eth0:\s*(\d+)(?:\s+\d+){7}\s+(\d+)/m;

/** The pid in the verbose status of containerd and CRI-O. Undefined while the engine does not answer. */
async function findPid(client: CriClient, id: string): Promise<number | undefined> {
  const response = await client.call('PodSandboxStatus', { podSandboxId: id, verbose: true });
  if (!response.ok) return undefined;
  try {
    return Number((JSON.parse(response.value.info['info']!) as { readonly pid?: number }).pid);
  } catch {
    return 0;
  }
}

/** Asks the engine once for each sandbox. A pod whose process this peer cannot see has no counters. */
export function createPodTrafficReader(
  client: CriClient,
  { sandboxes }: CriDependencies['table'],
): () => Promise<readonly PodNetworkUsage[]> {
  let pids: ReadonlyMap<string, number> = new Map();
  return async () => {
    const found = new Map<string, number>();
    const usage: PodNetworkUsage[] = [];
    for (const { config, state } of sandboxes.pods()) {
      const podUid = config.uid;
      const id = sandboxes.of(podUid).at(-1)?.id;
      if (id === undefined || state !== 'ready' || config.namespaces?.network === 'node') continue;
      const pid = pids.get(id) ?? (await findPid(client, id));
      // The other sandboxes wait for the next reading, rather than each for a timeout.
      if (pid === undefined) return usage;
      found.set(id, pid);
      const read = (name: string): Promise<string> =>
        readFile(`/proc/${pid}/${name}`, 'latin1').catch(() => '');
      const [, received, transmitted] = COUNTERS.exec(await read('net/dev')) ?? [];
      // The pid belongs to another process if it was reused, or if the engine has another pid namespace.
      if (received === undefined || !(await read('cgroup')).includes(id)) continue;
      usage.push({
        podUid,
        receivedBytes: Number(received),
        transmittedBytes: Number(transmitted),
      });
    }
    pids = found;
    return usage;
  };
}
