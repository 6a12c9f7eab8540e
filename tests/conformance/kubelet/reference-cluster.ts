// A real Kubernetes on two test machines: kubelets with QoS cgroups, kube-proxy, CoreDNS, and routes between all pods.

import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { clientOf } from '../../../cli/machines/demo/demo-cluster.ts';
import { readKubeconfig } from '../../../cli/client/kubeconfig/kubeconfig.ts';
import { startMachines } from '../../containerd/machine.ts';
import { createRelay } from '../../containerd/relay.ts';
import { eventually } from '../../until.ts';
import { NODES, type Cluster } from './cluster.ts';
import {
  API_PORT,
  fetchKubernetes,
  kubeconfigOf,
  launch,
  launchApiServer,
  launchControllers,
  launchNode,
  removeCgroup,
  write,
  writeSigningKey,
} from './kubernetes-programs.ts';

export async function startKubernetes(): Promise<Cluster> {
  const bin = await fetchKubernetes();
  const machines = await startMachines(NODES.length);
  const first = machines[0]!;
  const relay = createRelay(first);
  const cgroup = `/skein-reference-${randomUUID()}`;
  const server = `https://${await relay.to(first.address, API_PORT)}`;
  const client = clientOf(readKubeconfig(write(first, 'relayed', kubeconfigOf(server))).peers[0]!);
  const end = async (): Promise<void> => {
    client.close();
    await relay.close();
    for (const machine of machines) await machine.close();
    await removeCgroup(cgroup);
  };
  try {
    const key = writeSigningKey(first);
    launchApiServer(bin, first, key);
    await eventually(
      () => client.json({ path: '/api/v1/namespaces/default/services/kubernetes' }),
      Boolean,
    );
    const kubeconfig = write(
      first,
      'kubeconfig',
      kubeconfigOf(`https://${first.address}:${API_PORT}`),
    );
    launchControllers(bin, first, key, { kubeconfig, 'leader-elect': false, 'kube-api-qps': 200 });
    const corefile = `.:53 {\n kubernetes cluster.local in-addr.arpa {\n kubeconfig ${kubeconfig} c\n pods insecure\n }\n}\n`;
    launch(first, [join(bin, 'coredns')], { conf: write(first, 'Corefile', corefile) });
    for (const [index, machine] of machines.entries()) {
      await launchNode(machine, { bin, index, first, kubeconfig, cgroup: `${cgroup}/${index}` });
    }
    await eventually(
      () => client.json<{ items: { spec: { taints?: unknown } }[] }>({ path: '/api/v1/nodes' }),
      ({ items }) => items.filter(({ spec }) => spec.taints === undefined).length === NODES.length,
    );
  } catch (error) {
    await end();
    throw error;
  }
  return { client, end };
}
