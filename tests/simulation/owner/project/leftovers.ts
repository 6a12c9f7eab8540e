// What operations have left behind in the site, once all of them are over.

import type { Node } from 'kubernetes-types/core/v1.d.ts';
import { CLAIM, serviceOfPod } from './project-files.ts';
import { installedMachines, installedZones, type ProjectOwner } from './project-owner.ts';

async function leftoversIn(owner: ProjectOwner, zone: string): Promise<readonly string[]> {
  const installed = installedMachines(owner, zone).map(({ name }) => name);
  const ofNode = ({ metadata: { name = '' } = {}, spec }: Node): readonly string[] => {
    if (!installed.includes(name)) return [`node ${name}`];
    if (spec?.unschedulable === true) return [`the cordon of ${name}`];
    return (spec?.taints ?? []).map(({ key }) => `the taint ${key} of ${name}`);
  };
  const nodes = await owner.list(zone, 'nodes');
  const pods = await owner.list(zone, 'pods');
  const claims = await owner.list(zone, 'persistentvolumeclaims');
  return [
    ...nodes.flatMap(ofNode),
    ...pods.flatMap(({ metadata: { name = '' } = {} }) =>
      serviceOfPod(name) === undefined ? `pod ${name}` : [],
    ),
    // Skein tells the user of a claim with the writes that a failover has lost.
    ...claims.flatMap(({ metadata: { name = '' } = {} }) =>
      name === CLAIM || name.includes('-unreplicated-') ? [] : `claim ${name}`,
    ),
  ];
}

export async function findLeftovers(owner: ProjectOwner): Promise<readonly string[]> {
  const found = await Promise.all(installedZones(owner).map((zone) => leftoversIn(owner, zone)));
  return found.flat();
}
