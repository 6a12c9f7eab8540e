// Docker Swarm in the comparison: three managers, and services on an overlay network.

import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { Machine } from '../../containerd/machine.ts';
import { docker, expectDocker, startDocker } from './docker.ts';
import type { Orchestrator } from './orchestrator.ts';

function startDaemon(machine: Machine, disk: string): Promise<void> {
  mkdirSync(join(machine.directory, 'docker'));
  symlinkSync(disk, join(machine.directory, 'docker/swarm'));
  return startDocker(machine);
}

/** As in a Deployment of 30 with the default strategy: eight at a time, and the new container starts first. */
const LIKE_A_DEPLOYMENT = [
  '--update-parallelism=8',
  '--update-order=start-first',
  '--stop-grace-period=1s',
  '--endpoint-mode=dnsrr',
];

export function swarmOrchestrator(): Orchestrator {
  expectDocker();
  const services = new Set<string>();
  return {
    needsPodRoutes: false,
    start: async (machines, disk) => {
      for (const [index, machine] of machines.entries()) await startDaemon(machine, disk[index]!);
      const first = machines[0]!;
      await docker(first, 'swarm', 'init', `--advertise-addr=${first.address}`);
      await docker(first, 'network', 'create', '--driver=overlay', 'pods');
      for (const machine of machines.slice(1)) {
        const token = (await docker(first, 'swarm', 'join-token', '--quiet', 'manager')).trim();
        await docker(machine, 'swarm', 'join', `--token=${token}`, `${first.address}:2377`);
      }
    },
    deploy: async (machine, { name, replicas, mark }) => {
      const common = ['--detach', '--no-resolve-image'];
      const words = services.has(name)
        ? ['update', ...common, `--args=sleep ${mark}`, name]
        : [
            'create',
            ...common,
            ...LIKE_A_DEPLOYMENT,
            `--name=${name}`,
            `--replicas=${replicas}`,
            '--network=pods',
            machine.image('busybox:1'),
            'sleep',
            mark,
          ];
      services.add(name);
      await docker(machine, 'service', ...words);
    },
    cleanUp: async () => services.clear(),
  };
}
