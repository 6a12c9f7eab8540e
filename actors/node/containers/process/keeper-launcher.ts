// Finds the running keeper of a pod or starts one, so that there are never two.

import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { packageProgram, type Result } from '../../../../runtime/index.ts';
import type { ProcessIdentity } from '../keeper/keeper-protocol.ts';
import { launchDetached } from '../keeper/detached-program.ts';
import { claimName, generationOf } from '../keeper/pod-files.ts';
import { isAlive } from '../keeper/process-identity.ts';
import { readRecordIfWhole } from '../keeper/record-file.ts';

const PROGRAM = 'dist/program/keeper.cjs';

/** The running keeper, if there is one, and the generation for the next. */
export function findKeeper(podPath: string): {
  readonly living: ProcessIdentity | undefined;
  readonly nextGeneration: number;
} {
  const newest = Math.max(0, ...readdirSync(podPath).map((name) => generationOf(name) ?? 0));
  const claim = readRecordIfWhole(join(podPath, claimName(newest))) as ProcessIdentity | undefined;
  const living = claim !== undefined && isAlive(claim) ? claim : undefined;
  return { living, nextGeneration: newest + 1 };
}

/**
 * Starts a keeper detached from this peer, and waits until its socket answers. If another keeper created the claim file
 * first, the new process exits by itself. `deadlineAtMs` is the deadline of the containers that the keeper takes over.
 */
export const launchKeeper = (
  podPath: string,
  generation: number,
  deadlineAtMs?: number,
): Promise<Result<void>> =>
  launchDetached({
    what: 'keeper',
    program: packageProgram(PROGRAM),
    words: (deadlineAtMs === undefined ? [generation] : [generation, deadlineAtMs]).map(String),
    directory: podPath,
  });
