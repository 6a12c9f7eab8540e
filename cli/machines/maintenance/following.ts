// Starts a maintenance, and follows it to its end. Ctrl-C cancels it, and the zone goes on without this computer.

import {
  isMaintenanceOver,
  maintenanceTitle,
  type MaintenanceObject,
  type MaintenanceSpec,
  type MaintenanceStatus,
} from '../../../actors/index.ts';
import type { Client } from '../../client/client.ts';
import type { OperationContext } from '../../client/session.ts';
import { cleanUp, throughOutage, waitFor } from '../../client/waiting.ts';
import { asFailure, isOutage, refused } from '../../shell/failure.ts';
import { followMove, movedText, oldDataOnMachinesText } from '../../storage/volume-moves.ts';
import { failureText, obstacleLines, type ProgressLine } from './maintenance-text.ts';

const OWN_ZONE = { isOfOwnZone: true };
const POLL_INTERVAL_MS = 250;
/** After this long, the command says what it is waiting for. */
const LONG_WAIT_MS = 30_000;
/** Outlasts the reboot of a zone's only voter. */
const CANCEL_TIMEOUT_MS = 90_000;
/** How long no peer may respond, unless a step may take longer and machines reboot. */
const OUTAGE_TIMEOUT_MS = 60_000;

export interface MaintenanceOptions {
  readonly spec: MaintenanceSpec;
  readonly lines: (spec: MaintenanceSpec, status: MaintenanceStatus) => readonly ProgressLine[];
  /** Called while the zone lets the machine leave. Resolves with whether it has, which a peer that is gone cannot say. */
  readonly confirmLeave?: (machine: string) => Promise<boolean>;
  /** Resolves with true when the last machine itself reports that it has left. */
  readonly lastHasLeft?: Promise<boolean>;
  /** Gets the last known state, however the maintenance ends. */
  readonly onEnd?: (spec: MaintenanceSpec, status: MaintenanceStatus) => Promise<void> | void;
}

/** A maintenance that has begun. */
interface Run {
  /** That of a maintenance which was already under way may name more machines. */
  readonly spec: MaintenanceSpec;
  /** The status when this command began to follow it. */
  readonly first: MaintenanceStatus;
  readonly read: () => Promise<MaintenanceStatus>;
  /** Undefined for another user's maintenance, which this command only follows. */
  readonly cancel: (() => Promise<unknown>) | undefined;
}

function zoneRun(
  { api, note }: Client,
  { metadata: { name }, spec, status }: MaintenanceObject,
): Run {
  if (status.phase !== 'checking' || !status.isOwn)
    note(
      `Following the ${maintenanceTitle(spec)}, which ${status.by} has started.${status.isOwn ? ' Ctrl-C cancels it.' : ''}`,
    );
  return {
    spec,
    first: status,
    read: async () => (await api.maintenances.get(name, OWN_ZONE)).status,
    cancel: status.isOwn ? () => api.maintenances.delete(name, OWN_ZONE) : undefined,
  };
}

async function start(
  { client, terminal }: OperationContext,
  options: MaintenanceOptions,
): Promise<Run> {
  terminal.interrupted.throwIfAborted();
  const create = (): Promise<MaintenanceObject> =>
    client.api.maintenances.create({ spec: options.spec }, OWN_ZONE);
  return zoneRun(client, await throughOutage(client, terminal.interrupted, create));
}

/** Prints each line once, and the progress of each volume move. */
function createPrinter(
  context: OperationContext,
  run: Run,
  lines: MaintenanceOptions['lines'],
): (status: MaintenanceStatus) => Promise<void> {
  const { client, terminal } = context;
  const printed = new Set<string>();
  let shownMoves = 0;
  const print = ({ isResult, text, key = text }: ProgressLine): void => {
    if (!printed.has(key)) (isResult ? terminal.out : terminal.err)(`${text}\n`);
    printed.add(key);
  };
  const showMove = async ({
    namespace,
    name,
  }: MaintenanceStatus['moves'][number]): Promise<void> => {
    const move = await followMove(context, await client.api.volumeMoves(namespace).get(name));
    terminal.out(movedText(move));
  };
  let waited = { reason: undefined as string | undefined, sinceMs: 0 };
  return async (status) => {
    const nowMs = client.clock.monotonicMs();
    if (status.waitingFor !== waited.reason) waited = { reason: status.waitingFor, sinceMs: nowMs };
    const isLongWait = nowMs - waited.sinceMs > LONG_WAIT_MS;
    [...lines(run.spec, status), ...obstacleLines(status, isLongWait)].forEach(print);
    for (const move of status.moves.slice(shownMoves)) {
      shownMoves++;
      // The maintenance reports a move that fails.
      if (!terminal.interrupted.aborted) await showMove(move).catch(() => undefined);
    }
  };
}

/** Resolves when all machines are finished. Throws the reason otherwise. */
export async function runMaintenance(
  context: OperationContext,
  options: MaintenanceOptions,
): Promise<void> {
  const { client, terminal } = context;
  const { clock } = client;
  const run = await start(context, options);
  const { spec } = run;
  const print = createPrinter(context, run, options.lines);
  const outageTimeoutMs =
    spec.type === 'reboot'
      ? Math.max(OUTAGE_TIMEOUT_MS, spec.timeoutSeconds * 1_000)
      : OUTAGE_TIMEOUT_MS;
  let last: MaintenanceStatus | undefined;
  let respondedMs = clock.monotonicMs();

  const done = (): MaintenanceStatus => ({
    ...(last ?? run.first),
    phase: 'done',
    finished: spec.machines.length,
  });
  const left = new Promise<void>((resolve) => {
    void options.lastHasLeft?.then((hasLeft) => hasLeft && resolve());
  });
  const read = async (): Promise<MaintenanceStatus | undefined> => {
    const isLastLeaving = last?.phase === 'leaving' && last.finished === spec.machines.length - 1;
    if (isLastLeaving && (await options.confirmLeave?.(spec.machines.at(-1)!)) === true)
      last = done();
    else {
      try {
        last = await Promise.race([left.then(done), run.read()]);
        respondedMs = clock.monotonicMs();
      } catch (error) {
        const isPassing = isOutage(error) || (asFailure(error).status?.code ?? 0) >= 500;
        if (isPassing && clock.monotonicMs() - respondedMs < outageTimeoutMs) return undefined;
        const rest = `The ${maintenanceTitle(spec)} goes on in the zone: run this command again to follow it.`;
        throw refused(`${asFailure(error).message}\n${rest}`);
      }
    }
    await print(last);
    return last;
  };
  const untilOver = (signal: AbortSignal): Promise<unknown> =>
    waitFor(client, signal, read, {
      until: (status) => status !== undefined && isMaintenanceOver(status),
      intervalMs: POLL_INTERVAL_MS,
    });
  const cancel = async (deadline: AbortSignal): Promise<void> => {
    const isCancelled = (): Promise<boolean> => run.cancel!().then(() => true);
    await waitFor(client, deadline, isCancelled, { until: Boolean, expectsRestarts: true });
    await untilOver(deadline);
  };

  try {
    await untilOver(terminal.interrupted);
  } catch (error) {
    const mustEnd = terminal.interrupted.aborted && run.cancel !== undefined;
    const isEnded =
      mustEnd &&
      (await cleanUp(client, cancel, CANCEL_TIMEOUT_MS).then(
        () => true,
        () => false,
      ));
    if (!isEnded && terminal.interrupted.aborted)
      terminal.err(`The ${maintenanceTitle(spec)} goes on: \`skein status\` shows it.\n`);
    if (last?.phase !== 'done') throw error;
  } finally {
    // A removal deletes the old volumes only when their machine leaves.
    const keepsOldData = spec.deletesOldVolumes !== true || last?.phase === 'failed';
    if (spec.movesVolumes === true && keepsOldData)
      await cleanUp(client, () => oldDataOnMachinesText(client, spec.machines)).then(
        terminal.err,
        // The result of the maintenance is the one to report.
        () => undefined,
      );
    if (last !== undefined) await options.onEnd?.(spec, last);
  }
  if (last?.phase === 'failed') throw refused(failureText(spec, last));
}
