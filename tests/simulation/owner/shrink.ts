// Shrinks a failing sequence by delta debugging: drops ever shorter runs of steps, and then simplifies what is left.

import {
  SINGLE_MACHINES,
  formatSequence,
  type Sequence,
  type Setup,
  type Step,
} from './sequence.ts';

/** Runs a sequence. Resolves with the number of steps that had begun if it failed in the same way, or else undefined. */
export type Reproduce = (sequence: Sequence) => Promise<number | undefined>;

const SETUP_SIMPLIFICATIONS: readonly ((setup: Setup) => Setup)[] = [
  (setup) => ({ ...setup, machines: SINGLE_MACHINES }),
  (setup) => ({ ...setup, hasRealTimeouts: false }),
  (setup) => ({ ...setup, apps: setup.apps.slice(0, 1) }),
  (setup) => ({ ...setup, apps: setup.apps.slice(-1) }),
];

const simplifyStep = ({ action, args }: Step): Step => ({ action, args });

/** Each attempt costs seconds of CPU time, so the result is small, but not always minimal. */
export async function shrinkSequence(failing: Sequence, reproduce: Reproduce): Promise<Sequence> {
  let smallest = failing;
  const tried = new Set([formatSequence(failing)]);
  const attempt = async (change: Partial<Sequence>): Promise<boolean> => {
    const candidate = { ...smallest, ...change };
    if (tried.has(formatSequence(candidate))) return false;
    tried.add(formatSequence(candidate));
    const stepsBegun = await reproduce(candidate);
    if (stepsBegun === undefined) return false;
    smallest = candidate;
    // Without the later steps, the faults end earlier, so the failure may not come.
    await attempt({ steps: candidate.steps.slice(0, stepsBegun) });
    return true;
  };

  for (const simplify of SETUP_SIMPLIFICATIONS) await attempt({ setup: simplify(smallest.setup) });
  for (let size = Math.ceil(smallest.steps.length / 2); size > 0; size = Math.floor(size / 2)) {
    for (let index = 0; index < smallest.steps.length;) {
      if (!(await attempt({ steps: smallest.steps.toSpliced(index, size) }))) index += size;
    }
  }
  await attempt({ steps: smallest.steps.map(simplifyStep) });
  return smallest;
}
