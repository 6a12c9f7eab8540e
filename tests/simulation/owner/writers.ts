// The applications' running containers and the files that they have mounted, as the simulated machines know them.

import { appOfPod, MOUNT_PATH } from './applications.ts';
import type { Machine, OwnerWorld } from './world.ts';

export interface Writer {
  readonly app: string;
  readonly machine: Machine;
  /** The directory on the machine that the container has mounted. */
  readonly path: string;
  /** The id of the volume that has this directory. */
  readonly volume: string | undefined;
}

/** Calls `started` for each container that starts, and returns a function that lists the running ones. */
export function watchWriters(
  world: OwnerWorld,
  started: (writer: Writer) => void,
): () => readonly Writer[] {
  const running = new Map<string, Writer>();
  for (const machine of world.machines) {
    const { cluster, member } = machine;
    cluster.onContainer((machineName, { id, state }, pod, { mounts = [] }) => {
      if (machineName !== member.name) return;
      const key = `${machineName}/${id}`;
      if (state !== 'running') return void running.delete(key);
      const path = mounts.find(({ containerPath }) => containerPath === MOUNT_PATH)?.hostPath;
      if (path === undefined || running.has(key)) return;
      const [volume] =
        [...member.machine.snapshots.history.mounted].find(([, mounted]) => mounted === path) ?? [];
      const writer = { app: appOfPod(pod.name), machine, path, volume };
      running.set(key, writer);
      started(writer);
    });
  }
  return () => [...running.values()];
}
