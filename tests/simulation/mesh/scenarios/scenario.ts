// The interface of a mesh scenario.

import type { Stage, Times } from '../stage.ts';

export interface MeshScenario {
  readonly name: string;
  /** What happens, in a few words. */
  readonly what: string;
  /** The measured and checked part. The mesh is formed before it, and must be whole again after it. */
  readonly play: (stage: Stage) => Promise<Times>;
  /** The goal for 99 % of the peers, on a LAN and over a WAN. */
  readonly goalMs?: { readonly lan: number; readonly wan: number };
  /** Healthy peers may be declared dead without failing the scenario. */
  readonly mayWrong?: true;
  /** A long scenario, left out of quick runs and large meshes. */
  readonly isLong?: true;
}
