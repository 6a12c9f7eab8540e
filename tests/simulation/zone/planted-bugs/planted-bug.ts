// A planted bug, and the seed at which the search for a run that exposes it begins.

import type { Flaw } from '../scenario.ts';

export interface PlantedBug {
  /** What the broken replica does. */
  readonly name: string;
  readonly flaw: Flaw;
  readonly firstSeed: number;
}
