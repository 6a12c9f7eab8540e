// Starts the programs of a real Kubernetes on test machines: etcd, the control plane, kubelets and kube-proxy.

import { execFile, spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { existsSync, mkdirSync, openSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { fetchFromCondaForge } from '../../clients/clients.ts';
import type { Machine } from '../../containerd/machine.ts';

const run = promisify(execFile);

const VERSION = '1.34.3';
const PACKAGES = [`kubernetes-server=${VERSION}`, `kubernetes-node=${VERSION}`, 'etcd', 'coredns'];
export const API_PORT = 6443;
const SERVICE_RANGE = '10.96.0.0/16';
const CGROUPS = '/sys/fs/cgroup';

/** The kubelet sets kernel parameters of the whole host, and uses fixed folders. It gets stand-ins for both. */
const STAND_INS = `mount --make-private / && mount --make-private /proc && mkdir -p /var/lib/kubelet &&
mount -t tmpfs none /var/lib/kubelet && mount -t tmpfs none /var/log &&
for f in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
  copy=/var/log/$(basename $f); cat /proc/sys/$f >$copy && mount --bind $copy /proc/sys/$f || exit 1
done && exec "$0" "$@"`;

type Flags = Readonly<Record<string, string | number | boolean>>;

export function write({ directory }: Machine, name: string, content: string | object): string {
  const path = join(directory, name);
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  return path;
}

/** The program ends with its machine, because one of its flags names the machine's directory. */
export function launch(machine: Machine, command: readonly string[], flags: Flags): void {
  const log = openSync(join(machine.directory, `${command.at(-1)!.split('/').at(-1)}.log`), 'w');
  const words = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  const [program, ...others] = [...machine.inside, ...command, ...words];
  spawn(program!, others, { stdio: ['ignore', log, log] }).unref();
}

export const kubeconfigOf = (server: string): object => ({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': 'c',
  clusters: [{ name: 'c', cluster: { server, 'insecure-skip-tls-verify': true } }],
  users: [{ name: 'c', user: { token: 'secret' } }],
  contexts: [{ name: 'c', context: { cluster: 'c', user: 'c' } }],
});

/** Writes the key that signs the tokens of ServiceAccounts, and returns its path. */
export function writeSigningKey(machine: Machine): string {
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  return write(machine, 'key', privateKey.export({ type: 'pkcs1', format: 'pem' }));
}

export function launchApiServer(
  bin: string,
  machine: Machine,
  key: string,
  ofEtcd: Flags = {},
): void {
  launch(machine, [join(bin, 'etcd')], { 'data-dir': join(machine.directory, 'etcd'), ...ofEtcd });
  launch(machine, [join(bin, 'kube-apiserver')], {
    'etcd-servers': 'http://127.0.0.1:2379',
    'cert-dir': join(machine.directory, 'pki'),
    'advertise-address': machine.address,
    'token-auth-file': write(machine, 'tokens', 'secret,admin,1,system:masters\n'),
    'authorization-mode': 'Node,RBAC',
    'allow-privileged': true,
    'kubelet-preferred-address-types': 'InternalIP',
    'service-cluster-ip-range': SERVICE_RANGE,
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-key-file': key,
    'service-account-signing-key-file': key,
  });
}

/** `common` has the flags of both the controller manager and the scheduler, at least `kubeconfig`. */
export function launchControllers(bin: string, machine: Machine, key: string, common: Flags): void {
  launch(machine, [join(bin, 'kube-controller-manager')], {
    ...common,
    'service-account-private-key-file': key,
    'root-ca-file': join(machine.directory, 'pki/apiserver.crt'),
    'flex-volume-plugin-dir': join(machine.directory, 'plugins'),
  });
  launch(machine, [join(bin, 'kube-scheduler')], common);
}

/** The directories of a cgroup: one with cgroups v2, and one for each controller with v1. */
const directoriesOf = (cgroup: string): readonly string[] =>
  existsSync(join(CGROUPS, 'cgroup.controllers'))
    ? [join(CGROUPS, cgroup)]
    : readdirSync(CGROUPS).map((controller) => join(CGROUPS, controller, cgroup));

export async function removeCgroup(cgroup: string): Promise<void> {
  const made = directoriesOf(cgroup).filter((path) => existsSync(path));
  if (made.length > 0) await run('find', [...made, '-depth', '-type', 'd', '-delete']);
}

interface NodePlan {
  readonly bin: string;
  readonly index: number;
  readonly first: Machine;
  readonly kubeconfig: string;
  readonly cgroup: string;
}

export async function launchNode(machine: Machine, plan: NodePlan): Promise<void> {
  const { bin, index, first, kubeconfig, cgroup } = plan;
  const at = (name: string): string => join(machine.directory, name);
  // On a bridge, the replies of a Service's pod would bypass kube-proxy's rules.
  const ipam = {
    type: 'host-local',
    dataDir: at('addresses'),
    ranges: [[{ subnet: `10.244.${index + 1}.0/24` }]],
    routes: [{ dst: '0.0.0.0/0' }],
  };
  const plugins = [
    { type: 'ptp', ipam },
    { type: 'portmap', capabilities: { portMappings: true } },
  ];
  write(machine, 'cni/10-pods.conflist', { cniVersion: '0.4.0', name: 'pods', plugins });
  const [program, ...inside] = machine.inside;
  await run(program!, [...inside, 'ip', 'route', 'add', SERVICE_RANGE, 'dev', 'eth0']);
  for (const path of directoriesOf(cgroup)) mkdirSync(path, { recursive: true });
  const config = write(machine, 'kubelet.json', {
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    containerRuntimeEndpoint: `unix://${machine.socket}`,
    cgroupRoot: cgroup,
    failSwapOn: false,
    podLogsDir: at('pod-logs'),
    volumePluginDir: at('plugins'),
    clusterDNS: [first.address],
    clusterDomain: 'cluster.local',
    evictionHard: { 'memory.available': '100Mi' },
    registryPullQPS: 0,
    authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
    authorization: { mode: 'AlwaysAllow' },
    // The kubelet then tolerates that it may not lower its OOM score.
    featureGates: { KubeletInUserNamespace: true },
  });
  const common = { kubeconfig, 'hostname-override': `peer-${index + 1}` };
  const apart = ['unshare', '--mount', '--propagation=unchanged', 'sh', '-c', STAND_INS];
  launch(machine, [...apart, join(bin, 'kubelet')], {
    ...common,
    config,
    'node-ip': machine.address,
    'root-dir': at('kubelet'),
    'cert-dir': at('kubelet-pki'),
  });
  launch(machine, [join(bin, 'kube-proxy')], {
    ...common,
    'proxy-mode': 'nftables',
    'cluster-cidr': '10.244.0.0/16',
    // The size of the table is a setting of the whole host.
    'conntrack-max-per-core': 0,
  });
}

/** Returns the directory of the programs. Only the first call needs a network. */
export const fetchKubernetes = (): Promise<string> => fetchFromCondaForge(PACKAGES);
