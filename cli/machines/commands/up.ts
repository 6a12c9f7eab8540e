// `skein up` and `skein join`: run a peer in the foreground until it is stopped.
//
//   starting --hostPeer--> ready --SIGTERM, SIGINT--> stopping --> exit 0
//       |                    |                           └--second signal--> exit at once
//       └--refused--> exit 1 └--the peer left--> exit 0, a part failed for good--> exit 1
//   starting <--its replica was fenced, or safe mode is over-- starting, ready

import { setTimeout as delay } from 'node:timers/promises';
import type { HostedPeer, HostOptions } from '../../../actors/index.ts';
import { createStreamLogger, createSystemClock, SkeinError } from '../../../runtime/index.ts';
import type { LogLevel } from '../../../runtime/index.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';
import { asFailure, EXIT, refused, wrongUsage } from '../../shell/failure.ts';
import { hostFlags, hostOptions } from '../host/host-flags.ts';
import { hostPeer, isMembershipOver, superviseProcess } from '../host/peer-host.ts';
import { restoreFlags, withRestoration } from '../../storage/restore-flags.ts';
import { MEMBERSHIP_OVER_EXIT, SERVICE_VARIABLE } from '../service/unit.ts';

/** If a peer is stopped before it is ready, it has this long to finish its start and stop cleanly. */
const START_GRACE_MS = 8_000;

/**
 * A Raft replica is rarely fenced. This many restarts after fencing indicate a fault that an operator must investigate.
 */
const RESTARTS_LIMIT = 3;

const LEVELS = ['debug', 'info', 'warn', 'error'] as const;

function levelOf({ args }: Invocation): LogLevel {
  const given = args.text('log-level') ?? 'info';
  const level = LEVELS.find((one) => one === given);
  if (level !== undefined) return level;
  throw wrongUsage(`--log-level ${given} is not one of ${LEVELS.join(', ')}.`, 'up');
}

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

async function host(invocation: Invocation, address: string | undefined): Promise<number> {
  const { terminal } = invocation;
  const log = createStreamLogger({
    stream: terminal.errStream,
    clock: createSystemClock(),
    level: levelOf(invocation),
  });
  const given = await hostOptions(invocation.args, address, terminal, log);
  const isService = terminal.environment[SERVICE_VARIABLE] === '1';
  const options = { ...(await withRestoration(invocation, given)), isService };
  await superviseProcess(options);
  if (!isService) return hostUntilEnd(invocation, options);
  const code = await hostUntilEnd(invocation, options).catch((error: unknown) => {
    const { message, exitCode } = asFailure(error);
    terminal.err(`skein: ${message}\n`);
    return exitCode;
  });
  return (await isMembershipOver(options.dataDirectory)) ? MEMBERSHIP_OVER_EXIT : code;
}

async function hostUntilEnd(invocation: Invocation, options: HostOptions): Promise<number> {
  for (let restarts = 0; ;) {
    try {
      return await hostOnce(invocation, options);
    } catch (error) {
      if (!isPlannedRestart(error) && (!isFenced(error) || restarts++ >= RESTARTS_LIMIT))
        throw error;
      options.log.warn('this peer starts again', { why: (error as Error).message });
    }
  }
}

/** Runs the peer until it is stopped or fails. Throws if it is to start again. */
async function hostOnce({ args, terminal }: Invocation, options: HostOptions): Promise<number> {
  if (terminal.interrupted.aborted) return EXIT.done;
  const interrupted = onInterrupt(terminal.interrupted);
  // Everything that a start writes survives a crash, so a hanging start may be abandoned.
  const abandoned = interrupted.then(() => delay(START_GRACE_MS, undefined, { ref: false }));
  const hosted = await Promise.race([hostPeer(options), abandoned]);
  if (hosted === undefined) return EXIT.done;
  terminal.out(readyLine(hosted));
  const { zone, tiedTo } = hosted;
  if (tiedTo.length > 0) terminal.out(`tied zone=${zone} to=${tiedTo.join(',')}\n`);
  const end = await Promise.race([interrupted, hosted.ended]);
  if (end === 'interrupted') {
    if (args.isSet('stop-pods') === true) await hosted.stopPods();
    await hosted.stop();
    return EXIT.done;
  }
  await hosted.stop();
  if (end === undefined) return EXIT.done;
  if (isFenced(end) || isPlannedRestart(end)) throw end;
  throw refused(`This peer stopped with an error: ${end.message}`);
}

const joinFlag: FlagDefinitions = {
  join: {
    value: 'ADDRESS',
    help: 'join the cluster of this peer; a member finds the others by it',
  },
};

export const upCommand: Command = {
  name: 'up',
  summary: 'Run a peer on this machine, in the foreground',
  usage: '[--join ADDRESS --token TOKEN] [--witness]',
  flags: { ...hostFlags, ...joinFlag, ...restoreFlags },
  asksPeer: false,
  examples: [
    'skein up',
    'skein up --label topology.kubernetes.io/zone=rack-1 --data ./data',
    'skein up --witness --join peer-1.lan --token-file token',
    'skein up --restore cluster.backup',
  ],
  run: (invocation) => {
    const [extra] = invocation.args.positionals;
    if (extra !== undefined) {
      throw wrongUsage(`\`skein up\` takes no argument ${JSON.stringify(extra)}.`, 'up');
    }
    return host(invocation, invocation.args.text('join'));
  },
};

export const joinCommand: Command = {
  name: 'join',
  summary: 'Run a peer on this machine that joins an existing cluster',
  usage: 'ADDRESS --token TOKEN [--witness]',
  flags: hostFlags,
  asksPeer: false,
  examples: ['skein join 192.0.2.7 --token-file token', 'skein join peer-1.lan:7460 --token -'],
  run: (invocation) => {
    const [address, ...more] = invocation.args.positionals;
    if (address === undefined || more.length > 0) {
      throw wrongUsage(
        'Specify the address of one member: HOST, HOST:PORT or a multiaddr.',
        'join',
      );
    }
    return host(invocation, address);
  },
};
