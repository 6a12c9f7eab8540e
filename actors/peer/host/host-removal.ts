// Removes from a machine what stopped peers have left running or mounted there: pods, proxy, network and volumes.

import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { createSystemClock, SkeinError, unwrap, type Logger } from '../../../runtime/index.ts';
import { createEngineNetwork } from '../../node/containers/cri/engine-network.ts';
import { podOwners, removeImages } from '../../node/containers/cri/engine-contents.ts';
import { DEFAULT_SOCKETS } from '../../node/containers/cri/default-sockets.ts';
import { removeVarLogs } from '../../node/containers/cri/var-log.ts';
import { removeLeftPods } from '../../node/containers/found-pods.ts';
import { killCgroup, deleteCgroup } from '../../node/containers/keeper/cgroup.ts';
import { HELPERS_CGROUP } from '../../objects/containers/processes/peer-protection.ts';
import { PODS_CGROUP, systemdPathOf } from '../../node/containers/manifest/pod-cgroup.ts';
import { connectedDisks } from '../../node/storage/iscsi/iscsi-sessions.ts';
import { mountsBelow, unmountBelow } from '../../node/containers/volumes/disk/mount-table.ts';
import { createNodeIscsiDisks } from '../../node/storage/iscsi/node-iscsi-disks.ts';
import { listReplicaFiles } from '../../node/storage/drbd/replica-files.ts';
import { createDrbdDevices } from '../../node/storage/drbd/drbd-devices.ts';
import { CLOSE_SERVICE_RANGES } from '../../node/routing/ip-service-range.ts';
import { REMOVE_FIREWALL_RULES } from '../../node/routing/nftables/firewall-openings.ts';
import { TABLE_NAME } from '../../node/routing/nftables/table-state.ts';
import { REMOVE_ALL } from '../../node/routing/pod-network/leftover-entries.ts';
import { createShellNetworkLinks } from '../../node/routing/pod-network/shell-network-links.ts';
import { dataPaths } from './host-data.ts';
import { makerOf } from './adapters/containers-adapters.ts';
import { podWorkDirectory } from './host-machine.ts';
import { createHostProxy } from './adapters/ingress-adapters.ts';
import { openVolumeDirectory } from './adapters/storage-adapters.ts';
import { RUNTIME_ROOT } from './runtime-directory.ts';

const ADDRESS = '127.0.0.1';

export interface RemovalScope {
  readonly dataDirectory: string;
  /** The socket of the peer's container engine, which need not be one of the default sockets. */
  readonly socket: string | undefined;
  readonly log: Logger;
}

/** The running container engines, each with the peers that have pods in it. Throws if the peer's own engine hangs. */
async function runningEngines({
  socket: own,
}: RemovalScope): Promise<ReadonlyMap<string, readonly string[]>> {
  const engines = new Map<string, readonly string[]>();
  for (const socket of new Set([...(own === undefined ? [] : [own]), ...DEFAULT_SOCKETS])) {
    if (!existsSync(socket)) continue;
    const owners = await podOwners(socket);
    if (owners.ok) engines.set(socket, owners.value);
    else if (socket === own && owners.error.code !== 'unsupported') {
      const why = `the container engine at ${socket} does not answer, so its pods cannot be removed (${owners.error.message}): start it and try again`;
      throw new SkeinError('unavailable', why);
    }
  }
  return engines;
}

/** The ids of all peers that have left files or pods on this machine, including peers whose data directory is gone. */
export async function peersOnMachine(scope: RemovalScope): Promise<readonly string[]> {
  const names = existsSync(RUNTIME_ROOT) ? readdirSync(RUNTIME_ROOT) : [];
  const owners = [...(await runningEngines(scope)).values()].flat();
  // Peer ids are base58 multihashes; replicated volumes are mounted beside them.
  return [...new Set([...names.filter((name) => name.startsWith('12D3')), ...owners])];
}

/** Ends the pods and proxies of these peers, and removes the machine's pod network. No peer may run meanwhile. */
export async function removePeerWork(peers: readonly string[], scope: RemovalScope): Promise<void> {
  const { dataDirectory, log } = scope;
  const paths = dataPaths(dataDirectory);
  const engines = await runningEngines(scope);
  for (const peer of peers) {
    const location = { peer, address: () => ADDRESS, paths };
    const sockets = [...engines].flatMap(([socket, owners]) =>
      owners.includes(peer) ? socket : [],
    );
    for (const socket of sockets) {
      await removeLeftPods((await makerOf('cri', { socket }, log, location))(undefined), log);
      if (unwrap(await podOwners(socket)).includes(peer)) {
        throw new SkeinError(
          'unavailable',
          `the container engine at ${socket} did not remove all pods`,
        );
      }
    }
    if (existsSync(paths.pods)) {
      await removeLeftPods((await makerOf('process', {}, log, location))(undefined), log);
    }
    const proxy = { peer, paths, nodeAddress: () => ADDRESS, isOpen: true, ownPorts: [] };
    unwrap(
      await createHostProxy({ ...proxy, clock: createSystemClock(), isLent: () => false }).end(),
    );
    await removeDirectory(join(RUNTIME_ROOT, peer));
    await removeDirectory(podWorkDirectory(peer, paths.pods));
  }
  removeVarLogs(join(paths.engine, 'logs'));
  // Kills the remaining helper processes, such as a proxy that still has open connections.
  killCgroup(HELPERS_CGROUP);
  for (const group of [PODS_CGROUP, systemdPathOf(PODS_CGROUP)]) deleteCgroup(group);
  for (const socket of engines.keys()) await createEngineNetwork(socket).remove();
  await removeNetwork();
  deleteCgroup(HELPERS_CGROUP);
}

async function removeNetwork(): Promise<void> {
  const tables = ['ip', 'ip6'].map((family) => `nft delete table ${family} ${TABLE_NAME}`);
  const commands = [...tables, REMOVE_FIREWALL_RULES, CLOSE_SERVICE_RANGES, ...REMOVE_ALL];
  const shell = createShellNetworkLinks(['sh']);
  // Errors are ignored: any of the links and rules may be missing, and so may the programs that remove them.
  const done = await shell.ask(`{ ${commands.join('; ')}; }`);
  shell.close();
  unwrap(done);
}

/**
 * Detaches volumes that are served by other machines and storage services, and deletes the data of this peer's local
 * volumes.
 */
export async function removeVolumes(peers: readonly string[], scope: RemovalScope): Promise<void> {
  const { volumes, copies } = dataPaths(scope.dataDirectory);
  for (const directory of [volumes, ...peers.map(openVolumeDirectory)]) {
    await removeDirectory(directory);
  }
  const disks = createNodeIscsiDisks(scope.log);
  for (const disk of connectedDisks()) unwrap(await disks.disconnect(disk));
  const devices = createDrbdDevices({ directory: copies, address: () => ADDRESS });
  for (const { volume, number } of existsSync(copies) ? listReplicaFiles(copies) : []) {
    unwrap(await devices.act({ volume, number, sizeBytes: 0, secret: '' }, { type: 'remove' }));
  }
}

/** Without `isAll`, removes only the built-in image that Skein has created. */
export async function removeEngineImages(scope: RemovalScope, isAll: boolean): Promise<void> {
  for (const socket of (await runningEngines(scope)).keys()) {
    unwrap(await removeImages(socket, isAll && socket === scope.socket));
  }
}

/** Unmounts first, so that no file of an NFS server or a host path is deleted through a mount. */
export async function removeDirectory(path: string): Promise<void> {
  const real = existsSync(path) ? realpathSync(path) : path;
  await unmountBelow(real);
  const [mounted] = await mountsBelow(real);
  if (mounted !== undefined) {
    throw new SkeinError('conflict', `${mounted} is still mounted: unmount it and try again`);
  }
  await rm(path, { recursive: true, force: true });
}
