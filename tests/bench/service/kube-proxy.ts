// The real kube-proxy in nftables mode, with a peer of Skein as its API server.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildKubernetes, kubernetesProgram } from '../../upstream/built-programs.ts';
import { NETWORK, type TwoMachines } from './two-machines.ts';

const PROGRAM = 'kube-proxy';

/** Throws with the reason if kube-proxy cannot be built. */
export const prepareKubeProxy = (): Promise<void> => buildKubernetes([PROGRAM]);

export interface KubeProxy {
  readonly pid: number;
  /** Rejects with its last output if it exits by itself. */
  readonly failure: Promise<never>;
  /** Its rules go as well. */
  readonly stop: () => Promise<void>;
}

/** Its settings and its log are in `directory`. */
export function startKubeProxy(
  { inside, run }: TwoMachines,
  directory: string,
  kubeconfig: string,
  node: string,
): KubeProxy {
  const config = join(directory, 'kube-proxy.json');
  const settings = {
    apiVersion: 'kubeproxy.config.k8s.io/v1alpha1',
    kind: 'KubeProxyConfiguration',
    mode: 'nftables',
    clientConnection: { kubeconfig },
    hostnameOverride: node,
    // The client counts as a pod, whose address is kept.
    detectLocalMode: 'ClusterCIDR',
    clusterCIDR: NETWORK,
    nodePortAddresses: ['primary'],
    // It leaves the kernel's own settings as they are.
    conntrack: {
      maxPerCore: 0,
      min: 0,
      tcpEstablishedTimeout: '0s',
      tcpCloseWaitTimeout: '0s',
    },
    healthzBindAddress: '127.0.0.1:10256',
    metricsBindAddress: '127.0.0.1:10249',
  };
  writeFileSync(config, JSON.stringify(settings));
  const log = join(directory, 'kube-proxy.log');
  const output = openSync(log, 'w');
  const words = [...inside('kube'), kubernetesProgram(PROGRAM), `--config=${config}`];
  const child = spawn(words[0]!, words.slice(1), {
    stdio: ['ignore', output, output],
  });
  const failure = once(child, 'exit').then(() => {
    throw new Error(`kube-proxy has ended:\n${readFileSync(log, 'utf8').slice(-2_000)}`);
  });
  // Only callers that await this promise need to see the failure.
  failure.catch(() => undefined);
  return {
    pid: child.pid!,
    failure,
    stop: async () => {
      if (child.exitCode === null && child.signalCode === null) {
        child.kill('SIGKILL');
        await once(child, 'exit');
      }
      await run('kube', 'nft', 'flush', 'ruleset');
    },
  };
}
