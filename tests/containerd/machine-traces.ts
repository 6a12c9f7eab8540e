// What an engine and its pods leave on the machine, read from the kernel and the disk: the engine may be dead.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { places } from './engine-config.ts';

/** Mount points below a directory, the innermost last. */
export function mountsBelow(directory: string): readonly string[] {
  return readFileSync('/proc/self/mountinfo', 'utf8')
    .split('\n')
    .map((line) => line.split(' ')[4] ?? '')
    .filter((point) => point.startsWith(`${directory}/`));
}

/** Addresses that pods hold. */
export function heldAddresses(directory: string): readonly string[] {
  const held = join(directory, places.addresses, 'pods');
  return namesIn(held).filter((name) => /^[\d.]+$/.test(name));
}

/** Ids of sandboxes or containers that the engine has not forgotten. */
export const keptBy = (directory: string, kind: 'sandboxes' | 'containers'): readonly string[] =>
  namesIn(join(directory, places.root, 'io.containerd.grpc.v1.cri', kind));

const namesIn = (directory: string): readonly string[] =>
  existsSync(directory) ? readdirSync(directory) : [];

export interface TracedProcess {
  readonly pid: number;
  readonly command: string;
  /** Whether it runs in a container of this engine; else it serves it. */
  readonly isContained: boolean;
}

/** All processes that serve a machine or run in its containers. */
export function processesOf(directory: string): readonly TracedProcess[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      const command = textOf(`/proc/${name}/cmdline`).replaceAll('\0', ' ').trim();
      const isContained = rootOf(name).includes(`=${directory}/`);
      if (!isContained && !command.includes(`${directory}/`)) return [];
      return [{ pid: Number(name), command, isContained }];
    });
}

/** How its `/` is mounted: a container's names the layers in its engine's directory. */
const rootOf = (pid: string): string =>
  textOf(`/proc/${pid}/mountinfo`)
    .split('\n')
    .find((line) => line.split(' ')[4] === '/') ?? '';

/** The cgroup directories of a process. */
export function controlGroupsOf(pid: number): readonly string[] {
  return textOf(`/proc/${pid}/cgroup`)
    .split('\n')
    .flatMap((line) => {
      const [, controllers = '', path = '/'] = line.split(':');
      if (path === '/') return [];
      const name = controllers.replace('name=', '');
      return [`/sys/fs/cgroup/${name}${path}`, `/sys/fs/cgroup/unified${path}`];
    })
    .filter((path) => existsSync(path));
}

/** '' for a process that is gone. */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}
