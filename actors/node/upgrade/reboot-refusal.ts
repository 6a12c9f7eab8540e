// Says why this machine may not be rebooted now, and tells the other peers by gossip.

import type { Mesh } from '../../../mesh/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { lostModuleText, neededByVolumes } from '../../objects/storage/next-kernel.ts';
import type { LostModule } from '../../objects/storage/next-kernel.ts';
import type { MachineMaintenance } from './machine-maintenance.ts';

/** A kernel can be installed at any time. */
const CHECK_INTERVAL_MS = 10_000;

export interface RebootRisks {
  readonly node: string;
  readonly view: Pick<ObjectView, 'list'>;
  readonly machine: Pick<MachineMaintenance, 'boot' | 'rebootRefusal' | 'lostModules'>;
}

export const modulesAtRisk = ({ node, view, machine }: RebootRisks): readonly LostModule[] =>
  neededByVolumes(view, node, machine.lostModules());

export function kernelRefusal(risks: RebootRisks): string | undefined {
  const [lost] = modulesAtRisk(risks);
  return lost && `its ${lostModuleText(lost)}: ${lost.remedy}`;
}

/** Sets the fact `boot` at once, and again whenever the refusal changes. */
export function bootFactLoop(mesh: Pick<Mesh, 'setFacts'>, risks: RebootRisks): LoopDefinition {
  const { boot: id, rebootRefusal } = risks.machine;
  const publish = (refusal: string | undefined): string | undefined => {
    mesh.setFacts({ boot: { id, ...(refusal !== undefined && { refusal }) } });
    return refusal;
  };
  let published = publish(rebootRefusal);
  return {
    step: async () => {
      if (rebootRefusal !== undefined) return undefined;
      const refusal = kernelRefusal(risks);
      if (refusal !== published) published = publish(refusal);
      return CHECK_INTERVAL_MS;
    },
  };
}
