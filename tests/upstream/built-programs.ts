// Programs of Kubernetes and etcd that Skein is compared with: built once from their Go modules, and kept.

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
const cache = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');

export const KUBERNETES_VERSION = '1.37.2';
export const ETCD_VERSION = '3.7.4';

const kubernetesHome = join(cache, 'skein', `kubernetes-${KUBERNETES_VERSION}`);
const etcdHome = join(cache, 'skein', `etcd-${ETCD_VERSION}`);

/** The path of a program, once it is built. */
export const kubernetesProgram = (name: string): string => join(kubernetesHome, name);

/** The path of `etcd` or of a client, once it is built. */
export const etcdProgram = (name: string): string => join(etcdHome, name);

/** Runs the script unless all `programs` exist. Throws with the reason if they cannot be built. */
async function build(
  programs: readonly string[],
  script: string,
  words: readonly string[],
): Promise<void> {
  const missing = programs.filter((path) => !existsSync(path));
  if (missing.length === 0) return;
  const names = missing.map((path) => basename(path)).join(' and ');
  await run('go', ['version']).catch(() => {
    throw new Error(`there is no Go to build ${names}: install it from go.dev/dl`);
  });
  process.stderr.write(`building ${names}, once: this takes minutes\n`);
  await run(resolve('tests/upstream', script), words);
}

export const buildKubernetes = (names: readonly string[]): Promise<void> =>
  build(names.map(kubernetesProgram), 'build-kubernetes.sh', [
    KUBERNETES_VERSION,
    kubernetesHome,
    ...names,
  ]);

/** A Go program that uses etcd's own client. */
interface EtcdClient {
  readonly name: string;
  readonly source: string;
}

export function buildEtcd(client?: EtcdClient): Promise<void> {
  const names = client === undefined ? ['etcd'] : ['etcd', client.name];
  const more = client === undefined ? [] : [client.name, client.source];
  return build(names.map(etcdProgram), 'build-etcd.sh', [ETCD_VERSION, etcdHome, ...more]);
}
