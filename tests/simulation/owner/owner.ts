// The owner: what the commands of a sequence can use, and what the owner remembers between them.

import type { ZoneChooser } from './cluster-views.ts';
import type { DataChecker } from './data-checker.ts';
import type { Laptop } from './laptop.ts';
import type { Outages } from './outages.ts';
import type { OwnerWorld } from './world.ts';

/** `deleting` and `undeleting`: the owner has begun that, and must finish it before anything else. */
export type ClaimState = 'absent' | 'created' | 'deleting' | 'undeleting';

export interface Owner {
  readonly world: OwnerWorld;
  readonly laptop: Laptop;
  readonly checker: DataChecker;
  readonly outages: Outages;
  readonly chooseZone: ZoneChooser;
  /** The applications that must run in the end, each with the state of its claim as the owner has requested it. */
  readonly apps: Map<string, ClaimState>;
  /**
   * The applications whose claim was deleted with the warning that only one zone has the write, and has not been
   * applied since. A claim of that name may be the old one, which the deletion has yet to reach.
   */
  readonly unreplicatedDeletions: Set<string>;
  /** The steps that undo the owner's stops, cordons and evacuations. A failed command may have taken effect, too. */
  readonly undoSteps: Set<string>;
  /** The zones whose machines the owner has turned off permanently, or is about to. */
  readonly retiredZones: Set<string>;
}

export interface CommandCall {
  readonly args: readonly string[];
  /** The zone that the owner asks. */
  readonly zone: string;
}

/** One thing that the owner does, with one or several command lines. Resolves with whether it succeeded. */
export type OwnerCommand = (owner: Owner, call: CommandCall) => Promise<boolean>;
