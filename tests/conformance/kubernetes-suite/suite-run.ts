// Runs cases of Kubernetes' end-to-end suite against three peers with real engines, in an isolated network.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { createRegistry } from '../../containerd/image-registry.ts';
import { besideMachine } from '../../containerd/machine-network.ts';
import { machineTrouble } from '../../containerd/machine.ts';
import { missingPackages } from '../../debian-packages.ts';
import { startMachineZone, type MachineZone } from '../../e2e/machine-zone.ts';
import { IMAGE_PACKAGES, suiteImages } from './suite-images.ts';
import { eventually } from '../../until.ts';

const VERSION = '1.37.2';
/** Of the suite's images, on the loopback of each machine. */
const REGISTRY_PORT = 5001;

const cache = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
const home = join(cache, 'skein', `kubernetes-suite-${VERSION}`);

/** The traffic distribution cases need three topology zones. */
async function labelZones(zone: MachineZone): Promise<void> {
  for (const name of zone.names) {
    const body = { metadata: { labels: { 'topology.kubernetes.io/zone': name } } };
    const patch = {
      method: 'PATCH',
      path: `/api/v1/nodes/${name}`,
      contentType: 'application/merge-patch+json',
      body,
    } as const;
    await eventually(
      () => zone.at(name).json(patch),
      () => true,
    );
  }
}

/** Resolves with its exit code. */
async function runGinkgo(zone: MachineZone, flags: readonly string[]): Promise<number> {
  const [peer] = zone.names;
  const { inside, directory } = zone.machineOf(peer!);
  const registries = join(directory, 'registries.yaml');
  const names = ['promoterE2eRegistry', 'gcRegistry', 'gcEtcdRegistry'];
  writeFileSync(registries, names.map((name) => `${name}: 127.0.0.1:${REGISTRY_PORT}\n`).join(''));
  const [program, ...words] = [
    ...besideMachine(inside),
    join(home, 'ginkgo'),
    '--procs=8',
    '--timeout=6h',
    '--silence-skips',
    ...flags,
    join(home, 'e2e.test'),
    '--',
    `--kubeconfig=${join(zone.directoryOf(peer!), 'kubeconfig')}`,
    `--kubectl-path=${join(home, 'kubectl')}`,
    '--provider=skeleton',
    `--num-nodes=${zone.names.length}`,
    // The logs that it would collect are the kubelet's.
    '--dump-logs-on-failure=false',
  ];
  const env = { ...process.env, KUBE_TEST_REPO_LIST: registries };
  const [code] = await once(spawn(program, words, { stdio: 'inherit', env }), 'close');
  return (code as number | null) ?? 1;
}

/** Builds the suite if necessary, and resolves with ginkgo's exit code. */
export async function runSuite(flags: readonly string[]): Promise<number> {
  const trouble = (await machineTrouble()) ?? missingPackages(IMAGE_PACKAGES);
  if (trouble !== undefined) throw new Error(trouble);
  if (!existsSync(join(home, 'e2e.test'))) {
    process.stderr.write('building the suite, once: this takes half an hour\n');
    const script = resolve('tests/conformance/kubernetes-suite/build-suite.sh');
    await promisify(execFile)(script, [home, VERSION]);
  }
  const storage = await suiteImages(home);
  const zone = await startMachineZone(3, { hasPodNetwork: false });
  const registries = zone.names
    .map(zone.machineOf)
    .map(({ inside, directory }) =>
      createRegistry({ inside, directory, storage, port: REGISTRY_PORT, isReadOnly: true }),
    );
  try {
    await Promise.all(registries.map((registry) => registry.start()));
    await labelZones(zone);
    return await runGinkgo(zone, flags);
  } finally {
    await Promise.all(registries.map((registry) => registry.kill()));
    await zone.end();
  }
}
