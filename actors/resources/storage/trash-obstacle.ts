// Decides whether the trash would keep the data of a claim that is deleted now. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import { skipsTrash } from '../../node/storage/trash/volume-origin.ts';
import { isReplicated } from '../../objects/storage/replicated-volumes.ts';
import { isProvisionedHere, PROVISIONED_BY } from '../../objects/storage/volume-claims.ts';

/** What a machine has reported about its trash. */
export type MachineTrash =
  | { readonly type: 'known'; readonly fullProvisioners: readonly string[] }
  | { readonly type: 'unknown' };

export interface TrashFacts {
  readonly keepSeconds: number;
  readonly machines: ReadonlyMap<string, MachineTrash>;
}

export interface TrashObstacle {
  /** With `Unknown`, a machine has not responded, and may keep the data. */
  readonly reason: 'NoTrash' | 'TurnedOff' | 'DiskFull' | 'Unknown';
  readonly message: string;
}

interface ClaimData {
  readonly claim: Stored<'PersistentVolumeClaim'>;
  /** Undefined if it has none in this zone. */
  readonly volume: Stored<'PersistentVolume'> | undefined;
  /** The machines that have its current data. */
  readonly machines: readonly string[];
}

function obstacleOn(
  name: string,
  trash: MachineTrash | undefined,
  provisioner: string,
): TrashObstacle | undefined {
  if (trash === undefined || trash.type === 'unknown')
    return { reason: 'Unknown', message: `${name} does not respond` };
  return trash.fullProvisioners.includes(provisioner)
    ? { reason: 'DiskFull', message: `the disk of ${name} is nearly full` }
    : undefined;
}

/** Undefined if the data would stay, in a trash or as a retained volume, or if it is only temporary. */
export function trashObstacle(
  facts: TrashFacts,
  { claim, volume, machines }: ClaimData,
): TrashObstacle | undefined {
  if (volume?.spec?.persistentVolumeReclaimPolicy !== 'Delete' || skipsTrash(claim))
    return undefined;
  if (!isProvisionedHere(volume) && !isReplicated(volume))
    return { reason: 'NoTrash', message: 'only the built-in storage classes have a trash' };
  if (facts.keepSeconds === 0) return { reason: 'TurnedOff', message: 'the trash is turned off' };

  const provisioner = volume.metadata.annotations?.[PROVISIONED_BY] ?? '';
  const obstacles = machines.flatMap(
    (name) => obstacleOn(name, facts.machines.get(name), provisioner) ?? [],
  );
  // One replica in a trash is enough.
  if (obstacles.length === 0 || obstacles.length < machines.length) return undefined;
  const reason = (['Unknown', 'DiskFull'] as const).find((wanted) =>
    obstacles.some((obstacle) => obstacle.reason === wanted),
  );
  return {
    reason: reason ?? 'NoTrash',
    message: obstacles.map(({ message }) => message).join(', and '),
  };
}
