// Starts the first process of a container in its cgroup, with its OOM score and as its user.

import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import { accessSync, constants, statSync } from 'node:fs';
import { resolve } from 'node:path';
import { withScore } from '../../../objects/containers/processes/oom-score.ts';
import { inCgroup, makeContainerCgroup, signalCgroup } from './cgroup.ts';
import type { ProcessConfig, ProcessRights } from './keeper-protocol.ts';

/** A program of util-linux that can set what Node's spawn cannot. */
const SETPRIV = '/usr/bin/setpriv';

/** Throws like `spawn` when the program cannot be started. */
export function spawnConfined(
  args: readonly string[],
  config: Pick<ProcessConfig, 'environment' | 'group' | 'oomScoreAdjust' | 'rights'>,
  options: SpawnOptions,
): ChildProcess {
  const { group, oomScoreAdjust, rights } = config;
  const start = (): ChildProcess => {
    const flags = rights === undefined ? [] : privilegeFlags(rights);
    if (flags.length === 0) {
      return spawn(args[0]!, args.slice(1), { ...options, ...rights?.user });
    }
    // Checked in advance, because setpriv would report a missing program only as output of the container.
    assertRunnable(args[0]!, config.environment['PATH'] ?? '', String(options.cwd));
    return spawn(SETPRIV, [...flags, '--', ...args], {
      ...options,
      uid: undefined,
      gid: undefined,
    });
  };
  const scored = (act: () => ChildProcess): ChildProcess =>
    oomScoreAdjust === undefined ? act() : withScore(oomScoreAdjust, act);
  if (group === undefined) return scored(start);
  makeContainerCgroup(group.path, group.resources);
  // If the program reached its memory limit while the keeper is still in the cgroup, the kernel would kill the keeper.
  // Its process group must not be stopped: Linux passes the SIGSTOP, but not the SIGCONT, to a child that is being forked.
  const startStopped = (): ChildProcess => {
    const child = start();
    // The first process may have started others already.
    signalCgroup(group.path, 'SIGSTOP');
    return child;
  };
  try {
    return inCgroup(group.path, () => scored(startStopped));
  } finally {
    signalCgroup(group.path, 'SIGCONT');
  }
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

function assertRunnable(program: string, searched: string, directory: string): void {
  const prefixes = program.includes('/') ? [''] : searched.split(':').map((prefix) => `${prefix}/`);
  for (const prefix of prefixes) {
    const path = resolve(directory, `${prefix}${program}`);
    try {
      accessSync(path, constants.X_OK);
      if (statSync(path).isFile()) return;
    } catch {
      // The program is not in this directory; try the next directory of PATH.
    }
  }
  throw Object.assign(new Error(`${program} not found`), { code: 'ENOENT' });
}
