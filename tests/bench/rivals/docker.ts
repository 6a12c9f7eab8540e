// A Docker Engine on a test machine, for Swarm and for Nomad.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { launch, write } from '../../conformance/kubelet/kubernetes-programs.ts';
import type { Machine } from '../../containerd/machine.ts';
import { missingPackages } from '../../debian-packages.ts';
import { untilSucceeds } from './observer.ts';
import { runOn } from './orchestrator.ts';

export const hostOf = ({ directory }: Machine): string =>
  `unix://${join(directory, 'docker.sock')}`;

export const docker = (machine: Machine, ...words: string[]): Promise<string> =>
  runOn(machine, ['docker', `--host=${hostOf(machine)}`, ...words]);

export function expectDocker(): void {
  const missing = missingPackages([{ name: 'docker.io', holds: '/usr/sbin/dockerd' }]);
  if (missing !== undefined) throw new Error(missing);
}

/** Its data is in the folder `docker` of the machine. */
export async function startDocker(machine: Machine): Promise<void> {
  const at = (name: string): string => join(machine.directory, name);
  mkdirSync(at('docker'), { recursive: true });
  launch(machine, ['dockerd'], {
    'config-file': write(machine, 'daemon.json', {}),
    containerd: machine.socket,
    'data-root': at('docker'),
    'exec-root': at('docker-run'),
    pidfile: at('docker.pid'),
    host: hostOf(machine),
    // A test sandbox may not lower it.
    'oom-score-adjust': 0,
  });
  await untilSucceeds(() => docker(machine, 'version'));
}
