// Kubernetes in the comparison: three stacked control planes, each with an etcd member, a kubelet and kube-proxy.

import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  API_PORT,
  fetchKubernetes,
  kubeconfigOf,
  launchApiServer,
  launchControllers,
  launchNode,
  removeCgroup,
  write,
  writeSigningKey,
} from '../../conformance/kubelet/kubernetes-programs.ts';
import type { Machine } from '../../containerd/machine.ts';
import { applyWorkload, kubectlOn } from './kubectl.ts';
import { untilSucceeds } from './observer.ts';
import type { Orchestrator } from './orchestrator.ts';

const kubeconfigAt = ({ directory }: Machine): string => join(directory, 'kubeconfig');
const etcdUrlOf = ({ address }: Machine): string => `http://${address}:2380`;

async function untilSchedulable(machines: readonly Machine[]): Promise<void> {
  const get = (...words: string[]): Promise<string> =>
    kubectlOn(machines[0]!, kubeconfigAt(machines[0]!), ['get', ...words]);
  await untilSucceeds(async () => {
    const { items } = JSON.parse(await get('nodes', '--output=json')) as {
      items: { spec: { taints?: unknown } }[];
    };
    const ready = items.filter(({ spec }) => spec.taints === undefined).length;
    if (ready < machines.length) throw new Error(`only ${ready} nodes are ready`);
    await get('serviceaccount', 'default');
  });
}

export async function kubernetesOrchestrator(): Promise<Orchestrator> {
  const bin = await fetchKubernetes();
  const cgroup = `/skein-rival-${randomUUID()}`;
  return {
    needsPodRoutes: true,
    start: async (machines, disk) => {
      const first = machines[0]!;
      const signingKey = readFileSync(writeSigningKey(first), 'utf8');
      // A power cut ends every process that names the machine's directory, so machines share no file.
      const keys = machines.map((machine) => write(machine, 'key', signingKey));
      const members = machines.map((machine, index) => `m${index}=${etcdUrlOf(machine)}`).join(',');
      for (const [index, machine] of machines.entries()) {
        write(machine, 'kubeconfig', kubeconfigOf(`https://${machine.address}:${API_PORT}`));
        launchApiServer(bin, machine, keys[index]!, {
          name: `m${index}`,
          'data-dir': disk[index]!,
          'listen-peer-urls': etcdUrlOf(machine),
          'initial-advertise-peer-urls': etcdUrlOf(machine),
          'initial-cluster': members,
        });
      }
      for (const [index, machine] of machines.entries()) {
        const kubeconfig = kubeconfigAt(machine);
        await untilSucceeds(() => kubectlOn(machine, kubeconfig, ['get', '--raw=/readyz']));
        launchControllers(bin, machine, keys[index]!, { kubeconfig });
        await launchNode(machine, { bin, index, first, kubeconfig, cgroup: `${cgroup}/${index}` });
      }
      await untilSchedulable(machines);
    },
    deploy: (machine, workload) => applyWorkload(machine, kubeconfigAt(machine), workload),
    cleanUp: () => removeCgroup(cgroup),
  };
}
