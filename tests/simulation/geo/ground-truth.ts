// What really runs and is stored on the simulated machines, whatever the peers believe. For checkers.

import { unwrap } from '../../../runtime/index.ts';
import type { Member, UpMember } from '../cluster.ts';
import { ZONES } from '../zones/three-zones.ts';
import type { GeoShop } from './geo-shop.ts';

export const liveMachines = ({ zones }: GeoShop): readonly UpMember[] =>
  ZONES.flatMap((zone) => zones.of(zone).up());

/** Returns a function that lists the machine of each running container of a workload. Call it before any starts. */
export function watchContainers({ zones }: GeoShop): (workload: string) => readonly Member[] {
  const started = new Map<string, string>();
  for (const cluster of zones.zones.values())
    cluster.onContainer((machine, { id }, pod) => started.set(`${machine}/${id}`, pod.name));
  return (workload) =>
    ZONES.flatMap((zone) => zones.of(zone).members()).flatMap((member) =>
      member.machine.containers
        .running()
        .filter(({ id }) => started.get(`${member.name}/${id}`)?.startsWith(`${workload}-`))
        .map(() => member),
    );
}

/** Whether one of the machines has a snapshot of the volume on its disk. */
export async function hasSnapshot(
  shop: GeoShop,
  machines: readonly UpMember[],
  id: string,
): Promise<boolean> {
  const volumes = machines
    .filter(({ machine }) => machine.snapshots.volumes().includes(id))
    .map(({ machine, life }) => machine.snapshots.store(life.host.clock).inspect(id));
  return (await shop.settle(Promise.all(volumes))).some((one) => unwrap(one).snapshots.length > 0);
}
