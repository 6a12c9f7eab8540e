// The layout of a peer's data directory, and the lock that lets one process at a time use it.

import { basename, join } from 'node:path';
import { nodeDisk } from '../../../consensus/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { UPGRADE_FILE } from '../../node/upgrade/system-maintenance.ts';

/** The paths of the parts of a data directory. */
export const dataPaths = (directory: string) => ({
  identity: join(directory, 'identity.json'),
  credentials: join(directory, 'membership.json'),
  addressBook: join(directory, 'address-book.json'),
  /** The choice of the machine's internal address. */
  addresses: join(directory, 'addresses.json'),
  log: join(directory, 'log'),
  /** The files of pods that run as processes. */
  pods: join(directory, 'pods'),
  /** What a container engine writes for this peer, such as logs. */
  engine: join(directory, 'engine'),
  /** The logs of pods that are gone. */
  podLogs: join(directory, 'pod-logs'),
  /** The time series of this machine and its pods. */
  metrics: join(directory, 'metrics'),
  drivers: join(directory, 'drivers.json'),
  volumes: join(directory, 'volumes'),
  /** The files of the HTTP proxy, where the machine has no better place. */
  ingress: join(directory, 'ingress'),
  /** Image blobs that are being downloaded. */
  images: join(directory, 'images'),
  loadedImages: join(directory, 'loaded-images'),
  deviceClaims: join(directory, 'device-claims.json'),
  deviceAllocations: join(directory, 'device-allocations.json'),
  /** The local replicas of replicated volumes. */
  copies: join(directory, 'copies'),
  attachedVolumes: join(directory, 'brought-volumes.json'),
  /** The result of the last `skein doctor --probe`. */
  probe: join(directory, 'probe.json'),
  /** The state of the current run, from which the next start detects a crash loop. */
  run: join(directory, 'run.json'),
  /** The releases of a rolling upgrade, and the record of this machine's part in it. */
  releases: join(directory, 'releases'),
  upgrade: join(directory, UPGRADE_FILE),
  kubeconfig: join(directory, 'kubeconfig'),
});

/** Lock files, rotated audit logs, logs that were set aside, and the key of the kubeconfig. */
const OTHER_ENTRIES =
  /^(lock\.\d+\.[\w-]+|audit(-[\dTZ.-]+)?\.log|log\.set-aside-.+|kubeconfig\.(client\.json.*|[0-9a-f]{8}))$/;

/**
 * Filters the names in a data directory for those that a peer created. The directory may also hold files of its user.
 */
export function dataEntries(names: readonly string[]): readonly string[] {
  const own = Object.values(dataPaths('')).map((path) => basename(path));
  // Such as membership.json.left, or a file that was being written.
  const isOwn = (name: string): boolean => own.includes(name.replace(/(?<=\.json)\..+$/, ''));
  return names.filter((name) => isOwn(name) || OTHER_ENTRIES.test(name));
}

/** Allows only one process per data directory. The Raft log has a lock too, but that lock is taken later. */
export async function lockData(directory: string): Promise<() => Promise<void>> {
  const disk = nodeDisk();
  try {
    await disk.makeDirectory(directory);
    return await disk.lock(directory);
  } catch (error) {
    if (error instanceof SkeinError) throw error;
    const reason = error instanceof Error ? error.message : String(error);
    const sentence = `cannot use the data directory ${directory}: ${reason}; choose another with --data DIR`;
    throw new SkeinError('unavailable', sentence, { directory }, error);
  }
}
