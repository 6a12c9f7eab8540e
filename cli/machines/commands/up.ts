// `skein up` and `skein join`: run a peer in the foreground until it is stopped.

import { createStreamLogger, createSystemClock } from '../../../runtime/index.ts';
import type { LogLevel } from '../../../runtime/index.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import type { FlagDefinitions } from '../../shell/flags.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { hostFlags, hostOptions } from '../host/host-flags.ts';
import { restoreFlags, withRestoration } from '../../backups/restore-flags.ts';
import { SERVICE_VARIABLE } from '../service/unit.ts';
import { runPeer } from '../host/foreground-peer.ts';
import { assertNotWindows } from '../../shell/windows.ts';

const LEVELS = ['debug', 'info', 'warn', 'error'] as const;

function logLevel({ args }: Invocation): LogLevel {
  const given = args.text('log-level') ?? 'info';
  const level = LEVELS.find((known) => known === given);
  if (level !== undefined) return level;
  throw wrongUsage(`--log-level ${given} is not one of ${LEVELS.join(', ')}.`);
}

async function host(invocation: Invocation, address: string | undefined): Promise<number> {
  assertNotWindows('A peer');
  const { terminal } = invocation;
  const log = createStreamLogger({
    stream: terminal.errStream,
    clock: createSystemClock(),
    level: logLevel(invocation),
  });
  const given = await hostOptions(invocation.args, address, terminal, log);
  const isService = terminal.environment[SERVICE_VARIABLE] === '1';
  const options = { ...(await withRestoration(invocation, given)), isService };
  return runPeer(terminal, options, { stopsPods: invocation.args.isSet('stop-pods') === true });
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
  outputPolicy: 'ignore',
  examples: [
    'skein up',
    'skein up --label topology.kubernetes.io/zone=rack-1 --data ./data',
    'skein up --witness --join peer-1.lan --token-file token',
    'skein up --restore cluster.backup',
  ],
  run: (invocation) => {
    const [extra] = invocation.args.positionals;
    if (extra !== undefined) {
      throw wrongUsage(`\`skein up\` takes no argument ${JSON.stringify(extra)}.`);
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
  outputPolicy: 'ignore',
  examples: ['skein join 192.0.2.7 --token-file token', 'skein join peer-1.lan:7460 --token -'],
  run: (invocation) => {
    const [address, ...more] = invocation.args.positionals;
    if (address === undefined || more.length > 0) {
      throw wrongUsage('Specify the address of one member: HOST, HOST:PORT or a multiaddr.');
    }
    return host(invocation, address);
  },
};
