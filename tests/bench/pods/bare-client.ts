// The baseline for pod starts: a bare client that makes the same three CRI calls as a peer, with the same arguments.

import { join } from 'node:path';
import type { ContainerConfig } from '../../../actors/node/containers/driver/container-config.ts';
import { containerRequest } from '../../../actors/node/containers/cri/container-request.ts';
import { readEngineMachine } from '../../../actors/node/containers/cri/engine-machine.ts';
import { createCriClient, type CriClient } from '../../../actors/node/containers/cri/cri-client.ts';
import { sandboxConfig } from '../../../actors/node/containers/cri/sandbox-config.ts';
import type { PodConfig } from '../../../actors/node/containers/driver/pod-config.ts';
import { deleteCgroup } from '../../../actors/node/containers/keeper/cgroup.ts';
import { PODS_CGROUP } from '../../../actors/node/containers/manifest/pod-cgroup.ts';
import type { Result } from '../../../runtime/index.ts';
import type { Machine } from '../../containerd/machine.ts';

const LIMIT_MS = 120_000;
const OWNER = 'nobody';

async function must<T>(result: Promise<Result<T>>): Promise<T> {
  const given = await result;
  if (!given.ok) throw given.error;
  return given.value;
}

/** Answers with the id of its sandbox, once its container runs. */
async function runPod({ call }: CriClient, machine: Machine, pod: PodConfig): Promise<string> {
  const logs = join(machine.directory, 'bare-logs');
  const { cgroupParent } = pod;
  const config = sandboxConfig(pod, { owner: OWNER, logs, attempt: 0, cgroupParent });
  const { podSandboxId } = await must(call('RunPodSandbox', { config }, LIMIT_MS));
  const container: ContainerConfig = {
    podUid: pod.uid,
    name: 'main',
    attempt: 0,
    image: machine.image('pause:1'),
    command: [],
    environment: {},
    workingDirectory: '',
    resources: { cpuShares: 2, oomScoreAdjust: 1_000 },
  };
  const request = {
    podSandboxId,
    config: containerRequest(container, pod, OWNER, readEngineMachine()),
    sandboxConfig: config,
  };
  const { containerId } = await must(call('CreateContainer', request, LIMIT_MS));
  await must(call('StartContainer', { containerId }, LIMIT_MS));
  return podSandboxId;
}

/** Where a peer puts a pod that requests nothing. */
const groupOf = (name: string): string => `${PODS_CGROUP}/besteffort/pod${name}`;

const podNamed = (name: string): PodConfig => ({
  uid: name,
  name,
  namespace: 'bare',
  hostname: name,
  ports: [],
  graceMs: 1_000,
  cgroupParent: groupOf(name),
});

async function removePod({ call }: CriClient, podSandboxId: string): Promise<void> {
  await must(call('StopPodSandbox', { podSandboxId }, LIMIT_MS));
  await must(call('RemovePodSandbox', { podSandboxId }, LIMIT_MS));
}

/** Runs so many pods on each machine, all at once as a peer does, and removes them. Answers milliseconds until all ran. */
export async function timeBarePods(machines: readonly Machine[], each: number): Promise<number> {
  const clients = machines.map(({ socket }) => createCriClient(socket));
  const names = clients.map((_client, at) =>
    Array.from({ length: each }, (_pod, i) => `bare-${at}-${i}`),
  );
  try {
    // A peer is connected too.
    await Promise.all(clients.map((client) => must(client.call('Version', {}))));
    const beganMs = performance.now();
    const made = await Promise.all(
      clients.map((client, at) =>
        Promise.all(names[at]!.map((name) => runPod(client, machines[at]!, podNamed(name)))),
      ),
    );
    const tookMs = performance.now() - beganMs;
    await Promise.all(
      clients.map((client, at) => Promise.all(made[at]!.map((id) => removePod(client, id)))),
    );
    for (const name of names.flat()) deleteCgroup(groupOf(name));
    return tookMs;
  } finally {
    for (const client of clients) client.close();
  }
}
