// One attempt at an operation: runs its command, judges the outcome, and follows the printed remedies.

import type { CommandResult, Disturbance } from '../command-process.ts';
import { checkReach } from './laptop-checks.ts';
import { databaseZone, type Operation, type ProjectOwner } from './project-owner.ts';

const REMEDY = /\brun:? `?skein ([^`\n]+?)(?:`|\.?$)/gm;
/** Remedies that give up data or a machine, or have a placeholder, need a decision that the owner does not make. */
const NEEDS_DECISION =
  /--failover|--leave-data|--accept-empty|zones (lost|recover)|peers remove|uninstall|[A-Z]{3,}/;

/** The owner repeats an operation by itself, so that is no remedy. */
function remediesIn(output: string, { line }: Operation): readonly string[] {
  const command = line.split(' ').slice(0, 2).join(' ');
  return [...output.matchAll(REMEDY)]
    .map(([, remedy = '']) => remedy)
    .filter((remedy) => !NEEDS_DECISION.test(remedy) && !remedy.startsWith(command));
}

export async function followRemedies({ remedies, skein }: ProjectOwner): Promise<void> {
  for (const remedy of remedies) {
    const { isDone, output } = await skein(remedy);
    if (isDone || output.includes('not found')) remedies.delete(remedy);
  }
}

export type Attempt = (operation: Operation, disturbance?: Disturbance) => Promise<void>;

/** What may have spoiled an attempt so far. */
interface Circumstances {
  readonly startMs: number;
  /** Whether another operation was under way, which may have undone what this one has done. */
  hadCompany: boolean;
}

async function judge(
  owner: ProjectOwner,
  operation: Operation,
  { isDone, output }: CommandResult,
  circumstances: Circumstances,
): Promise<void> {
  const { world, faults } = owner;
  const isUndisturbed = (): boolean => {
    const { startMs, hadCompany } = circumstances;
    const lostZone = operation.isEveryday && faults.lostZoneSince(startMs);
    const isDegraded = lostZone !== undefined && lostZone !== databaseZone(owner);
    return !hadCompany && (faults.isCalmSince(startMs) || isDegraded);
  };
  if (!isUndisturbed()) return;
  const command = `skein ${operation.line}`;
  if (!isDone && operation.isPossible())
    world.fail('refused', `${command} failed: ${output.trim()}`);
  const why = await (isDone ? operation.brokenPromise : operation.brokenRefusal)?.();
  if (why !== undefined && isUndisturbed())
    world.fail('promise', `${command} has ${isDone ? 'succeeded' : 'failed'}, and ${why}`);
}

async function runAttempt(
  owner: ProjectOwner,
  operation: Operation,
  disturbance: Disturbance | undefined,
  circumstances: Circumstances,
): Promise<void> {
  const { world, faults, unfinished, running, killed } = owner;
  if ((await operation.prepare?.()) === false) return void unfinished.delete(operation);
  const result = await owner.skein(operation.line, disturbance);
  const { isDone, output, wasKilled, wasInterrupted } = result;
  if (output.includes(' has no controller '))
    world.fail('foreign', `skein ${operation.line} takes a pod of Skein for the owner's`);
  if (wasKilled) return void killed.add(operation);
  killed.delete(operation);
  if (!isDone) await checkReach(owner);
  const isCutShort = wasInterrupted && !isDone;
  if (!isCutShort) await judge(owner, operation, result, circumstances);
  const isAlone = faults.isCalmSince(circumstances.startMs) && running.size === 1;
  // Without a disturbance, the owner presses Ctrl-C only at the timeout.
  if (isCutShort && disturbance === undefined && isAlone)
    world.fail('hang', `skein ${operation.line} does not end: ${output.trim()}`);
  // A refusal may be due to a fault or to another command. The owner then tries again later.
  const isFinal = !isCutShort && isAlone;
  if (isDone || isFinal) {
    await operation.finish?.(isDone);
    unfinished.delete(operation);
  }
  for (const remedy of remediesIn(output, operation)) owner.remedies.add(remedy);
  await followRemedies(owner);
}

export function dropObsolete({ unfinished, running }: ProjectOwner): void {
  for (const operation of unfinished)
    if (operation.isObsolete?.() === true && !running.has(operation)) unfinished.delete(operation);
}

export function createAttempts(owner: ProjectOwner): Attempt {
  const { world, unfinished, running } = owner;
  const current = new Set<Circumstances>();
  return async (operation, disturbance) => {
    if (running.has(operation)) return;
    if (operation.isObsolete?.() === true) return void unfinished.delete(operation);
    dropObsolete(owner);
    const circumstances = { startMs: world.clock.monotonicMs(), hadCompany: false };
    unfinished.add(operation);
    running.add(operation);
    current.add(circumstances);
    if (unfinished.size > 1) for (const attempt of current) attempt.hadCompany = true;
    await runAttempt(owner, operation, disturbance, circumstances);
    current.delete(circumstances);
    running.delete(operation);
  };
}
