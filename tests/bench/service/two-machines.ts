// Two machines that route one client to one pod, one with Skein's rules and one with kube-proxy's, in isolated network
// namespaces.
//
//     client --- skein --- pod        the pod is 10.92.9.9, and has an address on each link
//        |         |        |
//        '------- kube -----'

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { promisify } from 'node:util';
import type { Machine } from '../../containerd/machine.ts';

const run = promisify(execFile);

export const POD_ADDRESS = '10.92.9.9';
/** All clients and pods. */
export const NETWORK = '10.92.0.0/16';

export type Place = 'skein' | 'kube' | 'client' | 'pod';
export type Router = 'skein' | 'kube';

export interface TwoMachines {
  /** The command prefix that runs a program there. */
  readonly inside: (place: Place) => readonly string[];
  /** Runs a program there to its end, and gives what it says. */
  readonly run: (place: Place, ...words: readonly string[]) => Promise<string>;
  /** Of Skein's machine, for the client. */
  readonly gateway: string;
  /** An address of the pod that is routed through that machine, bypassing all Services. */
  readonly podAt: (router: Router) => string;
  /** Sends the client's packets for that address over that machine. */
  readonly lead: (address: string, router: Router) => Promise<void>;
  readonly remove: () => Promise<void>;
}

const made: readonly Place[] = ['kube', 'client', 'pod'];
/** The first has `10.92.N.1`, the second `10.92.N.2`. */
const links: readonly (readonly [Place, Place])[] = [
  ['skein', 'client'],
  ['kube', 'client'],
  ['skein', 'pod'],
  ['kube', 'pod'],
  ['skein', 'kube'],
];

function addressOn(place: Place, other: Place): string {
  const at = links.findIndex((link) => link.includes(place) && link.includes(other));
  return `10.92.${at}.${links[at]!.indexOf(place) + 1}`;
}

/** Removes the namespaces of a benchmark that was killed before it could clean up. */
async function removeOrphans(): Promise<void> {
  const { stdout } = await run('ip', ['netns', 'list']);
  for (const [name, pid] of stdout.matchAll(/^skein-bench-(\d+)-\w+/gm)) {
    if (!existsSync(`/proc/${pid}`)) await run('ip', ['netns', 'delete', name]);
  }
}

/** `skein` is there already; all others are made, and go with `remove`. */
export async function createTwoMachines(
  skein: Pick<Machine, 'inside' | 'address'>,
): Promise<TwoMachines> {
  const nameOf = (place: Place): string => `skein-bench-${process.pid}-${place}`;
  const inside = (place: Place): readonly string[] =>
    place === 'skein' ? skein.inside : ['nsenter', `--net=/run/netns/${nameOf(place)}`];
  const runAt: TwoMachines['run'] = async (place, ...words) => {
    const [program = '', ...rest] = [...inside(place), ...words];
    return (await run(program, rest)).stdout;
  };
  const ip = (place: Place, ...words: readonly string[]): Promise<string> =>
    runAt(place, 'ip', ...words);
  const remove = async (): Promise<void> => {
    for (const place of made) {
      await run('ip', ['netns', 'delete', nameOf(place)]).catch(() => undefined);
    }
  };
  const connect = async (one: Place, other: Place): Promise<void> => {
    const ends = ['type', 'veth', 'peer', 'name', `to-${one}`, 'netns', nameOf(other)];
    await ip(one, 'link', 'add', `to-${other}`, ...ends);
    for (const [place, to] of [
      [one, other],
      [other, one],
    ] as const) {
      await ip(place, 'address', 'add', `${addressOn(place, to)}/24`, 'dev', `to-${to}`);
      await ip(place, 'link', 'set', `to-${to}`, 'up');
    }
  };
  try {
    await removeOrphans();
    for (const place of made) {
      await run('ip', ['netns', 'add', nameOf(place)]);
      await ip(place, 'link', 'set', 'lo', 'up');
    }
    for (const [one, other] of links) await connect(one, other);
    await ip('pod', 'address', 'add', `${POD_ADDRESS}/32`, 'dev', 'lo');
    await ip('kube', 'route', 'add', skein.address, 'via', addressOn('skein', 'kube'));
    for (const router of ['skein', 'kube'] as const) {
      await runAt(router, 'sysctl', '-qw', 'net.ipv4.ip_forward=1');
      await ip(router, 'route', 'add', POD_ADDRESS, 'via', addressOn('pod', router));
      // To the pod's own address there, and back to the client's.
      const [toPod, toClient] = [addressOn('pod', router), addressOn('client', router)];
      await ip('client', 'route', 'add', toPod, 'via', addressOn(router, 'client'));
      await ip('pod', 'route', 'add', toClient, 'via', addressOn(router, 'pod'));
    }
  } catch (error) {
    await remove();
    throw error;
  }
  return {
    inside,
    run: runAt,
    gateway: addressOn('skein', 'client'),
    podAt: (router) => addressOn('pod', router),
    lead: async (address, router) =>
      void (await ip('client', 'route', 'replace', address, 'via', addressOn(router, 'client'))),
    remove,
  };
}
