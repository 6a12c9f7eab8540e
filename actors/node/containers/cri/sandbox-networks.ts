// Works in the network namespaces of pods, which it finds through their sandbox processes: reads traffic counters and
// listening ports from /proc, and redirects Docker's DNS address.

import { readFile } from 'node:fs/promises';
import { ok, runProgram, type Result } from '../../../../runtime/index.ts';
import type { ListeningPort } from '../../../kinds/pod/listening-ports.ts';
import type { PodNetworkUsage } from '../driver/container-driver.ts';
import type { CriClient } from './cri-client.ts';
import type { CriDependencies } from './engine-part.ts';
import { hasClosingConnection, listeningPortsIn } from './socket-tables.ts';

/** The pod's own interface. Received bytes are the first column, and transmitted bytes the ninth. */
const COUNTERS = /^\s*eth0:\s*(\d+)(?:\s+\d+){7}\s+(\d+)/m;
const REDIRECT_TIMEOUT_MS = 10_000;

/** `route_localnet` lets the redirected packets leave, and would also let others reach the loopback addresses. */
export const redirectRules = (server: string): string => `table ip skein-dns
delete table ip skein-dns
table ip skein-dns {
  chain redirect-queries {
    type nat hook output priority -100;
    ip daddr 127.0.0.11 meta l4proto { tcp, udp } th dport 53 dnat to ${server}
  }
  chain replace-source {
    type nat hook postrouting priority 100;
    ip saddr 127.0.0.0/8 oifname != "lo" masquerade
  }
  chain protect-loopback {
    type filter hook prerouting priority -300;
    ip daddr 127.0.0.0/8 iifname != "lo" drop
  }
}
`;
export const REDIRECT = 'nft -f - && echo 1 >/proc/sys/net/ipv4/conf/all/route_localnet';

export interface SandboxNetworks {
  /** A pod whose process this peer cannot see has no counters. */
  readonly usage: () => Promise<readonly PodNetworkUsage[]>;
  readonly listeningPorts: (podUid: string) => Promise<readonly ListeningPort[]>;
  readonly isClosingConnections: (podUid: string) => Promise<boolean>;
  /** Sends the pod's queries for 127.0.0.11 to this server. Can be repeated. */
  readonly redirectDns: (podUid: string, server: string) => Promise<Result<unknown>>;
}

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

const readProc = (pid: number, name: string): Promise<string> =>
  readFile(`/proc/${pid}/${name}`, 'latin1').catch(() => '');

/** Asks the engine once for each sandbox. */
export function createSandboxNetworks(
  client: CriClient,
  { sandboxes }: CriDependencies['table'],
): SandboxNetworks {
  const pids = new Map<string, number>();
  const processOf = async (podUid: string): Promise<number | 'none' | 'no-answer'> => {
    const { id = '', sandbox } = sandboxes.of(podUid).at(-1) ?? {};
    if (sandbox?.state !== 'ready' || sandbox.config.namespaces?.network === 'node') return 'none';
    if (!pids.has(id)) {
      const found = await findPid(client, id);
      if (found === undefined) return 'no-answer';
      for (const known of pids.keys()) if (sandboxes.get(known) === undefined) pids.delete(known);
      pids.set(id, found);
    }
    const pid = pids.get(id)!;
    // The pid belongs to another process if it was reused, or if the engine has another pid namespace.
    return (await readProc(pid, 'cgroup')).includes(id) ? pid : 'none';
  };
  return {
    usage: async () => {
      const usage: PodNetworkUsage[] = [];
      for (const { config } of sandboxes.pods()) {
        const pid = await processOf(config.uid);
        // The other sandboxes wait for the next reading, rather than each for a timeout.
        if (pid === 'no-answer') return usage;
        const counters = pid === 'none' ? '' : await readProc(pid, 'net/dev');
        const [, received, transmitted] = COUNTERS.exec(counters) ?? [];
        if (received === undefined) continue;
        usage.push({
          podUid: config.uid,
          receivedBytes: Number(received),
          transmittedBytes: Number(transmitted),
        });
      }
      return usage;
    },
    listeningPorts: async (podUid) => {
      const pid = await processOf(podUid);
      if (typeof pid !== 'number') return [];
      const ports: ListeningPort[] = [];
      for (const table of ['tcp', 'tcp6', 'udp', 'udp6']) {
        const protocol = table.startsWith('tcp') ? 'TCP' : 'UDP';
        ports.push(...listeningPortsIn(await readProc(pid, `net/${table}`), protocol));
      }
      return ports;
    },
    isClosingConnections: async (podUid) => {
      const pid = await processOf(podUid);
      if (typeof pid !== 'number') return false;
      const tables = await Promise.all(['tcp', 'tcp6'].map((name) => readProc(pid, `net/${name}`)));
      return tables.some(hasClosingConnection);
    },
    redirectDns: async (podUid, server) => {
      const pid = await processOf(podUid);
      if (typeof pid !== 'number') return ok(undefined);
      return runProgram('nsenter', ['-t', String(pid), '-n', 'sh', '-c', REDIRECT], {
        input: redirectRules(server),
        timeoutMs: REDIRECT_TIMEOUT_MS,
      });
    },
  };
}
