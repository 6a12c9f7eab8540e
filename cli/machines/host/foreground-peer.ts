// Runs a peer in the foreground until it is stopped.
//
//   starting --startOwnPeer--> ready --SIGTERM, SIGINT--> stopping --> exit 0
//       |                    |                           └--second signal--> exit at once
//       └--refused--> exit 1 └--the peer left--> exit 0, a part failed for good--> exit 1
//   starting <--its replica was fenced, or safe mode is over-- starting, ready

import type { HostedPeer, HostOptions } from '../../../actors/index.ts';
import { SkeinError } from '../../../runtime/index.ts';
import { delay, portsOf } from '../../client/command-ports.ts';
import { asFailure, EXIT, refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { MEMBERSHIP_OVER_EXIT } from '../service/unit.ts';
import { isMembershipOver, startOwnPeer, superviseProcess } from './peer-host.ts';

/** If a peer is stopped before it is ready, it has this long to finish its start and stop cleanly. */
const START_GRACE_MS = 8_000;

/**
 * A Raft replica is rarely fenced. This many restarts after fencing indicate a fault that an operator must investigate.
 */
const RESTARTS_LIMIT = 3;

/** The line that scripts wait for. */
const readyLine = (hosted: HostedPeer): string => {
  const { name, meshAddress, api, kubeconfig } = hosted;
  return `ready name=${name} mesh=${meshAddress} api=${api} kubeconfig=${kubeconfig}\n`;
};

const onInterrupt = (signal: AbortSignal): Promise<'interrupted'> =>
  new Promise((resolve) => {
    const onAbort = (): void => resolve('interrupted');
    if (signal.aborted) onAbort();
    else signal.addEventListener('abort', onAbort, { once: true });
  });

/** Whether the peer's Raft replica was fenced. The peer may continue as a new replica, so it is started again. */
const isFenced = (error: unknown): boolean =>
  error instanceof SkeinError && error.details['reason'] === 'fenced';

/** Whether safe mode is over, or the peer changes between full peer and light peer. */
const isPlannedRestart = (error: unknown): boolean =>
  error instanceof SkeinError && ['safe-mode', 'restart'].includes(String(error.details['reason']));

export interface StopOptions {
  /** Whether the peer stops its pods when it is interrupted. */
  readonly stopsPods: boolean;
}

/** Resolves with the exit code. */
export async function runPeer(
  terminal: Terminal,
  options: HostOptions,
  stop: StopOptions,
): Promise<number> {
  superviseProcess(options);
  if (options.isService !== true) return hostUntilEnd(terminal, options, stop);
  const code = await hostUntilEnd(terminal, options, stop).catch((error: unknown) => {
    const { message, exitCode } = asFailure(error);
    terminal.err(`skein: ${message}\n`);
    return exitCode;
  });
  return (await isMembershipOver(options.dataDirectory)) ? MEMBERSHIP_OVER_EXIT : code;
}

async function hostUntilEnd(
  terminal: Terminal,
  options: HostOptions,
  stop: StopOptions,
): Promise<number> {
  for (let restarts = 0; ;) {
    try {
      return await hostOnce(terminal, options, stop);
    } catch (error) {
      if (isFenced(error) && restarts < RESTARTS_LIMIT) restarts++;
      else if (!isPlannedRestart(error)) throw error;
      options.log.warn('this peer starts again', { why: (error as Error).message });
    }
  }
}

/** Runs the peer until it is stopped or fails. Throws if it is to start again. */
async function hostOnce(
  terminal: Terminal,
  options: HostOptions,
  { stopsPods }: StopOptions,
): Promise<number> {
  if (terminal.interrupted.aborted) return EXIT.done;
  const interrupted = onInterrupt(terminal.interrupted);
  // Everything that a start writes survives a crash, so a hanging start may be abandoned.
  const started = new AbortController();
  const abandoned = interrupted
    .then(() => delay(portsOf(terminal).clock, START_GRACE_MS, started.signal))
    .catch(() => undefined);
  const hosted = await Promise.race([startOwnPeer(options), abandoned]).finally(() =>
    started.abort(),
  );
  if (hosted === undefined) return EXIT.done;
  terminal.out(readyLine(hosted));
  const { zone, tiedTo } = hosted;
  if (tiedTo.length > 0) terminal.out(`tied zone=${zone} to=${tiedTo.join(',')}\n`);
  const end = await Promise.race([interrupted, hosted.ended]);
  if (end === 'interrupted') {
    if (stopsPods) await hosted.stopPods();
    await hosted.stop();
    return EXIT.done;
  }
  await hosted.stop();
  if (end === undefined) return EXIT.done;
  if (isFenced(end) || isPlannedRestart(end)) throw end;
  throw refused(`This peer stopped with an error: ${end.message}`);
}
