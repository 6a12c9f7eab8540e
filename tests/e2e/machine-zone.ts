// A zone of whole peers, each on a machine with a network and a container engine of its own, for tests.

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { RUNTIME_ROOT } from '../../actors/peer/host/runtime-directory.ts';
import { createRelay } from '../containerd/relay.ts';
import { killContainers } from '../containerd/machine-end.ts';
import { startMachines, type Machine } from '../containerd/machine.ts';
import { addWireGuard } from '../containerd/userspace-wireguard.ts';
import { PROGRAM } from '../program.ts';
import { createSmallZone, fullPeerSettings, insist, type SmallZone } from './small-zone.ts';

export interface MachineZone extends SmallZone {
  /** The names of the peers, starting with the one that bootstrapped the zone. */
  readonly names: readonly string[];
  readonly machineOf: (name: string) => Machine;
  /** Forwards a local port to a port of a machine or a pod, and returns `127.0.0.1:PORT`. */
  readonly reach: (host: string, port: number) => Promise<string>;
}

interface MachineZoneOptions extends NonNullable<Parameters<typeof startMachines>[1]> {
  /** Peers beyond this number join as light peers. */
  readonly fullPeers?: number;
  /** Whether pods outlive a peer that stops. */
  readonly keepsPods?: boolean;
  readonly hasWireGuard?: boolean;
  /** Whether CSI and DRA drivers can register, in `pluginRegistryOf` each machine. */
  readonly hasPlugins?: boolean;
}

export const pluginRegistryOf = ({ directory }: Machine): string => `${directory}/plugins_registry`;

const MESH_PORT = 7460;
const API_PORT = 6443;
const KILL_INTERVAL_MS = 2_000;

/** HAProxy outlives a peer that keeps its pods. Its master process ends its workers. */
function stopProxy(runtimeDirectory: string): void {
  const pidFile = `${runtimeDirectory}/ingress/haproxy.pid`;
  if (existsSync(pidFile)) process.kill(Number(readFileSync(pidFile, 'utf8')), 'SIGTERM');
}

/** Machines and peers, all ready. */
export async function startMachineZone(
  count: number,
  options: MachineZoneOptions = {},
  founderWords: readonly string[] = [],
): Promise<MachineZone> {
  const plain = await startMachines(count, options);
  const machines =
    options.hasWireGuard === true ? await Promise.all(plain.map(addWireGuard)) : plain;
  const names = machines.map((_, index) => `peer-${index + 1}`);
  const machineOf = (name: string): Machine => machines[names.indexOf(name)]!;
  const relay = createRelay(machines[0]!);
  const zone = createSmallZone((name) => {
    const { address, inside, socket } = machineOf(name);
    return Promise.resolve({
      inside,
      words: [
        `--mesh-listen=${address}:${MESH_PORT}`,
        `--api-listen=${address}:${API_PORT}`,
        '--driver=cri',
        `--cri-socket=${socket}`,
        ...(options.hasPlugins === true
          ? [`--device-drivers=${pluginRegistryOf(machineOf(name))}`]
          : []),
      ],
      reach: async () => `https://${await relay.to(address, API_PORT)}`,
    });
  });
  /** The runtime directories of peers that leave their pods and their HAProxy running. */
  const leftovers: string[] = [];
  const end = async (): Promise<void> => {
    // A pod that ignores SIGTERM would keep its peer waiting for the whole grace period.
    const killer = setInterval(() => {
      for (const { directory } of machines) killContainers(directory);
    }, KILL_INTERVAL_MS);
    try {
      await zone.end();
    } finally {
      clearInterval(killer);
      await relay.close();
      await Promise.all(machines.map((machine) => machine.close()));
      for (const path of leftovers) {
        stopProxy(path);
        rmSync(path, { recursive: true, force: true });
      }
    }
  };
  try {
    const [first, ...others] = names;
    if (options.keepsPods === true) for (const name of names) zone.install(name, PROGRAM);
    await zone.start(first!, founderWords);
    if (options.fullPeers !== undefined) {
      const settings = fullPeerSettings(options.fullPeers);
      await insist(() => zone.skein(first!, ['create', '-f', '-'], settings));
    }
    await Promise.all(others.map((name) => zone.start(name)));
    for (const name of options.keepsPods === true ? names : []) {
      const { peer } = await zone.status(name);
      leftovers.push(`${RUNTIME_ROOT}/${peer}`, `/dev/shm/skein/${peer}`);
    }
  } catch (error) {
    await end();
    throw error;
  }
  return { ...zone, names, machineOf, reach: relay.to, end };
}
