// Runs one sequence of the simulated owner, from its seed to its result.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isFenced } from '../../../consensus/index.ts';
import { createZoneChooser } from './cluster-views.ts';
import { checkData } from './data-checker.ts';
import { createFaults, simulatedFaults } from './faults.ts';
import { openLaptop } from './laptop.ts';
import { createOutages } from './outages.ts';
import type { Owner } from './owner.ts';
import { performSteps, recover, setUp } from './script.ts';
import type { Sequence } from './sequence.ts';
import { openWorld, type OwnerScript, type OwnerWorld, type ScriptOptions } from './world.ts';
import type { Violation } from './script-world.ts';
import { projectScript } from './project/script.ts';
import { openSimulatedSite } from './project/simulated-site.ts';

export interface RunOptions {
  /** Receives the transcript: steps, commands with their output, and starts of containers. */
  readonly print?: ((line: string) => void) | undefined;
  /** The peers' log lines that the transcript includes. */
  readonly logPattern?: RegExp | undefined;
}

export interface SequenceResult {
  /** The first check that failed, which ends a run. */
  readonly violation: Violation | undefined;
  readonly stepsBegun: number;
  readonly commandCount: number;
  readonly virtualSeconds: number;
  /** Equal for each run of the same sequence. */
  readonly digest: string;
}

function watchPeers(world: OwnerWorld, logPattern: RegExp | undefined): void {
  for (const cluster of world.zones.zones.values()) {
    world.every(1, () => {
      for (const { peer, path, error } of cluster.failures) {
        // A peer that went down while it left may have lost its replica first. It then restarts once, with a new one.
        const wasLeaving = world.machines.some(
          ({ member }) => member.name === peer && member.hasBegunLeaving,
        );
        if (wasLeaving && isFenced(error) && error.message.includes('removed from the zone'))
          continue;
        world.fail('crash', `${path} of ${peer} failed: ${error.stack}`);
      }
    });
    if (logPattern === undefined) continue;
    cluster.onLine(({ name }, level, message, fields) => {
      const line = `${name} ${level} ${message} ${JSON.stringify(fields)}`;
      if (logPattern.test(line)) world.note(line);
    });
  }
}

async function openZoneOwner(
  sequence: Sequence,
  { home, print }: ScriptOptions,
): Promise<OwnerScript> {
  const world = await openWorld(sequence, print);
  const retiredZones = new Set<string>();
  const owner: Owner = {
    world,
    laptop: openLaptop(world, home),
    checker: checkData(world, retiredZones),
    outages: createOutages(world),
    chooseZone: createZoneChooser(world, retiredZones),
    apps: new Map(),
    unreplicatedDeletions: new Set(),
    undoSteps: new Set(),
    retiredZones,
  };
  const faults = createFaults(
    world,
    world.machines,
    simulatedFaults(owner.outages, world.machines),
  );
  return {
    world,
    commandCount: owner.laptop.commandCount,
    run: async (onStep) => {
      await setUp(owner, sequence.setup);
      const background = await performSteps(owner, faults, sequence.steps, onStep);
      faults.endAll();
      await Promise.all(background);
      await recover(owner);
    },
  };
}

async function openProjectOwner(sequence: Sequence, options: ScriptOptions): Promise<OwnerScript> {
  const site = await openSimulatedSite(sequence.seed, options);
  return { world: site.world, commandCount: site.commandCount, run: projectScript(site, sequence) };
}

export async function runSequence(
  sequence: Sequence,
  { print, logPattern }: RunOptions = {},
): Promise<SequenceResult> {
  const home = mkdtempSync(join(tmpdir(), 'skein-owner-'));
  try {
    const open = sequence.setup.isProject ? openProjectOwner : openZoneOwner;
    const { world, run, commandCount } = await open(sequence, { home, print });
    watchPeers(world, logPattern);
    let stepsBegun = 0;
    const violation = await world.run(() => run(() => stepsBegun++));
    const { simulation } = world.zones.world;
    return {
      violation,
      stepsBegun,
      commandCount: commandCount(),
      virtualSeconds: Math.round(simulation.nowMs() / 1_000),
      digest: simulation.digest(),
    };
  } finally {
    rmSync(home, { recursive: true });
  }
}
