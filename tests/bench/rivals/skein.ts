// Skein in the comparison: `skein up` on one machine, and `skein join` on the others.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { write } from '../../conformance/kubelet/kubernetes-programs.ts';
import type { Machine } from '../../containerd/machine.ts';
import { applyWorkload } from './kubectl.ts';
import { runOn, type Orchestrator } from './orchestrator.ts';

/** The kernel maps up to 20 MB more of a file that was just written, which would count as resident memory. */
function readFromDisk(file: string): void {
  execFileSync('sync', [file]);
  execFileSync('dd', [`if=${file}`, 'iflag=nocache', 'count=0', 'status=none']);
  readFileSync(file);
}

/** `program` is a single executable, or a build's `skein.js`. */
export function skeinOrchestrator(program: string): Orchestrator {
  const skein = program.endsWith('.js') ? [process.execPath, program] : [program];
  readFromDisk(program);
  const kubeconfigs = new Map<Machine, string>();

  const startPeer = async (
    machine: Machine,
    data: string,
    words: readonly string[],
  ): Promise<void> => {
    const name = `peer-${kubeconfigs.size + 1}`;
    kubeconfigs.set(machine, join(data, 'kubeconfig'));
    const flags = [
      `--name=${name}`,
      `--data=${data}`,
      '--driver=cri',
      `--cri-socket=${machine.socket}`,
    ];
    const [first, ...rest] = [...machine.inside, ...skein, ...words, ...flags];
    const log = openSync(`${data}.log`, 'w');
    const peer = spawn(first!, rest, { stdio: ['ignore', 'pipe', log] });
    // A peer's only output is its `ready` line.
    const [said] = (await Promise.race([
      once(peer.stdout!, 'data'),
      once(peer, 'exit'),
    ])) as unknown[];
    if (!String(said).startsWith('ready'))
      throw new Error(`${name} did not start: see ${data}.log`);
  };

  return {
    needsPodRoutes: false,
    start: async ([first, ...others], disk) => {
      await startPeer(first!, disk[0]!, ['up']);
      for (const [index, machine] of others.entries()) {
        const create = ['token', 'create', '--admin', `--kubeconfig=${kubeconfigs.get(first!)}`];
        const token = write(machine, 'token', await runOn(first!, [...skein, ...create]));
        await startPeer(machine, disk[index + 1]!, [
          'join',
          first!.address,
          `--token-file=${token}`,
        ]);
      }
    },
    deploy: (machine, workload) => applyWorkload(machine, kubeconfigs.get(machine)!, workload),
    cleanUp: async () => kubeconfigs.clear(),
  };
}
