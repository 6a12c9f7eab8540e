// For kubectl commands that `skein` does not have: prints the kubectl command line for the same cluster.

import { chooseKubeconfig, folderKubeconfig, serverOf } from '../client/kubeconfig/kubeconfig.ts';
import type { Terminal } from './terminal.ts';

/** All commands of kubectl 1.36 that `skein` does not have. */
export const LEFT_OUT: readonly string[] = [
  'api-resources',
  'api-versions',
  'attach',
  'auth',
  'autoscale',
  'certificate',
  'cluster-info',
  'config',
  'debug',
  'kustomize',
  'proxy',
  'replace',
  'rollout pause',
  'rollout resume',
  'set',
  'taint',
];

/** Quotes a word for the shell. */
const quoted = (arg: string): string =>
  /^[\w@%+=:,./-]+$/.test(arg) ? arg : `'${arg.replaceAll("'", String.raw`'\''`)}'`;

/** Translates the flags for the kubeconfig and the peer into those of kubectl. */
function translated(args: readonly string[]): readonly string[] {
  const end = args.indexOf('--');
  const own = end < 0 ? args : args.slice(0, end);
  const split = own.flatMap((arg) => {
    const [, value] = /^--peer=(.*)$/s.exec(arg) ?? [];
    if (value !== undefined) return ['--peer', value];
    // `skein kubeconfig` has a context for each zone.
    return [arg.replace(/^--zone(?==|$)/, '--context')];
  });
  const at = split.indexOf('--peer');
  const peer = at < 0 ? undefined : split[at + 1];
  const rest = end < 0 ? [] : args.slice(end);
  if (peer === undefined) return [...split, ...rest];
  const server = serverOf(peer);
  const access = server === undefined ? ['--context', peer] : ['--server', server];
  return [...split.slice(0, at), ...access, ...split.slice(at + 2), ...rest];
}

/** The kubectl command line for the user to run. Undefined if kubectl has no such command either. */
export function kubectlLine(line: readonly string[], terminal: Terminal): string | undefined {
  const isLeftOut = LEFT_OUT.some((verb) => [line[0], line.slice(0, 2).join(' ')].includes(verb));
  if (!isLeftOut) return undefined;
  const isNamed = line.some((arg) => /^--kubeconfig(=|$)/.test(arg));
  let file: readonly string[] = [];
  try {
    if (!isNamed) file = ['--kubeconfig', chooseKubeconfig(undefined, terminal)];
  } catch (error) {
    // Without the refused file, the line would go to another cluster.
    if (folderKubeconfig(undefined, terminal) !== undefined) throw error;
    // Without a kubeconfig the line is still printed, because it will work once there is a peer.
  }
  return ['kubectl', ...file, ...translated(line)].map(quoted).join(' ');
}
