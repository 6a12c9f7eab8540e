// Starts the first process of a container in its cgroup, with its OOM score and as its user.
//
//   sh: waits until it is in the cgroup --exec--> setpriv --exec--> env: sets the variables --exec--> the program
//
// The keeper never enters the cgroup itself, where an OOM kill could hit it. A step is left out if nothing needs it.

import { spawn, spawnSync, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Writable } from 'node:stream';
import { withScore } from '../../../objects/containers/processes/oom-score.ts';
import { enterCgroup, makeContainerCgroup } from './cgroup.ts';
import type { ProcessConfig, ProcessRights } from './keeper-protocol.ts';

/** A program of util-linux that can set what Node's spawn cannot. */
const SETPRIV = '/usr/bin/setpriv';

/** Waits for a line on file descriptor 3. If the keeper dies first, the program never runs. */
const GATE = ['/bin/sh', '-c', 'read -r line <&3 && exec "$@" 3<&-', 'skein-gate'];

type Confinement = Pick<ProcessConfig, 'group' | 'oomScoreAdjust' | 'rights'>;

export interface ContainerSpawnOptions extends Pick<SpawnOptions, 'detached' | 'uid' | 'gid'> {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string>>;
  readonly stdio: readonly (number | 'ignore' | 'pipe')[];
}

/** Throws like `spawn` when the program cannot be started. */
export function spawnConfined(
  args: readonly string[],
  { group, oomScoreAdjust, rights }: Confinement,
  options: ContainerSpawnOptions,
): ChildProcess {
  const flags = rights === undefined ? [] : privilegeFlags(rights);
  const setpriv = flags.length === 0 ? [] : [SETPRIV, ...flags, '--'];
  const user = flags.length === 0 ? rights?.user : { uid: undefined, gid: undefined };
  const common = { ...options, ...user, stdio: [...options.stdio] };
  const start = (command: readonly string[], overrides: SpawnOptions): ChildProcess => {
    const act = (): ChildProcess =>
      spawn(command[0]!, command.slice(1), { ...common, ...overrides });
    return oomScoreAdjust === undefined ? act() : withScore(oomScoreAdjust, act);
  };
  if (group === undefined && setpriv.length === 0) return start(args, {});

  assertRunnable(args[0]!, common, setpriv);
  const { command, env } = withHiddenEnvironment(args, options.env);
  if (group === undefined) return start([...setpriv, ...command], { env });

  makeContainerCgroup(group.path, group.resources);
  const child = start([...GATE, ...setpriv, ...command], { env, stdio: [...common.stdio, 'pipe'] });
  if (child.pid !== undefined) admit(child, child.pid, group.path);
  return child;
}

/** Moves a process that waits at the gate into its cgroup, and lets it continue. */
function admit(child: ChildProcess, pid: number, cgroup: string): void {
  const gate = child.stdio[3] as Writable;
  // The process may be killed while it waits; its exit is reported.
  gate.on('error', () => {});
  try {
    enterCgroup(cgroup, pid);
    gate.write('\n');
  } finally {
    gate.end();
  }
}

/**
 * Hides the container's variables from the programs that run before it: a shell would change some of them, and
 * LD_PRELOAD would load code into setpriv while that is root. `env -S` restores them, without showing a value in `ps`.
 */
function withHiddenEnvironment(
  args: readonly string[],
  variables: Readonly<Record<string, string>>,
): { readonly command: readonly string[]; readonly env: Record<string, string> } {
  const hidden = Object.entries(variables).map(
    ([name, value], index) => [`V${index}`, `${name}=${value}`] as const,
  );
  const expansions = hidden.map(([name]) => `\${${name}}`);
  // env would take a program's name that contains "=" for another variable.
  const program = args[0]!.includes('=') ? ['/usr/bin/nice', '-n', '0', '--', ...args] : args;
  return {
    command: ['/usr/bin/env', '-S', ['-i', '--', ...expansions].join(' '), ...program],
    env: Object.fromEntries(hidden),
  };
}

/** The arguments for setpriv; empty when Node's spawn is enough. */
function privilegeFlags({
  user,
  groups = [],
  hasNoNewPrivileges,
}: ProcessRights): readonly string[] {
  if (groups.length === 0 && !hasNoNewPrivileges) return [];
  return [
    ...(user === undefined ? [] : [`--reuid=${user.uid}`, `--regid=${user.gid}`]),
    ...(user === undefined
      ? []
      : [groups.length === 0 ? '--clear-groups' : `--groups=${groups.join()}`]),
    ...(hasNoNewPrivileges ? ['--no-new-privs'] : []),
  ];
}

/** Checks in advance what `env` would report only as output of the container. */
function assertRunnable(
  program: string,
  { cwd, env, uid, gid }: Pick<ContainerSpawnOptions, 'cwd' | 'env' | 'uid' | 'gid'>,
  setpriv: readonly string[],
): void {
  const directories = program.includes('/') ? [''] : (env['PATH'] ?? '').split(':');
  const files = directories.map((directory) => resolve(cwd, directory, program)).filter(isFile);
  if (files.length === 0)
    throw Object.assign(new Error(`${program} not found`), { code: 'ENOENT' });
  const isDenied = (file: string): boolean => {
    const [test, ...args] = [...setpriv, '/bin/sh', '-c', 'test -x "$0" || exit 126', file];
    return spawnSync(test, args, { env: {}, stdio: 'ignore', uid, gid }).status === 126;
  };
  if (files.every(isDenied))
    throw Object.assign(new Error(`${program} is not executable`), { code: 'EACCES' });
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
