// Pods that connect and pods that accept, with a machine between them, as network namespaces.
//
//   callers, with all addresses --- machine, whose rules are tried --- takers, with the same addresses
//
// So two programs play all pods, and even what a pod sends to itself crosses the machine, as it does through a Service.

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import type { Attempt, Outcome } from './traffic-process.ts';

const run = promisify(execFile);
const GATEWAY = '169.254.1.1';
const SIDES = ['callers', 'takers'] as const;

export interface PodNetworks {
  /** Runs nft on the machine with this text; throws what it says. */
  readonly nft: (text: string) => Promise<string>;
  readonly attempt: (attempts: readonly Attempt[]) => Promise<readonly Outcome[]>;
  readonly close: () => Promise<void>;
}

/** The command prefix that runs a program in a namespace. */
const inside = (name: string): readonly string[] => ['nsenter', `--net=/run/netns/${name}`];

async function runWith(input: string, words: readonly string[]): Promise<string> {
  const running = run(words[0]!, words.slice(1), { maxBuffer: 2 ** 26 });
  // A program may end without reading it.
  running.child.stdin!.on('error', () => undefined).end(input);
  return (await running).stdout;
}

export async function createPodNetworks(addresses: readonly string[]): Promise<PodNetworks> {
  const name = `skein-policies-${process.pid}`;
  const spaces = [name, ...SIDES.map((side) => `${name}-${side}`)];
  const script = fileURLToPath(new URL('traffic-process.js', import.meta.url));
  const programs: ChildProcess[] = [];
  const close = async (): Promise<void> => {
    for (const program of programs) {
      if (!program.connected) continue;
      const ended = once(program, 'exit');
      program.disconnect();
      await ended;
    }
    for (const space of spaces) await run('ip', ['netns', 'delete', space]);
  };
  try {
    for (const space of spaces) await run('ip', ['netns', 'add', space]);
    for (const side of SIDES) {
      const other = SIDES.find((one) => one !== side)!;
      await run(
        'ip',
        `link add ${side} netns ${name} type veth peer eth0 netns ${name}-${side}`.split(' '),
      );
      await runWith(
        [
          'link set lo up',
          'link set eth0 up',
          ...addresses.map((address) => `addr add ${address}/32 dev lo`),
          // What starts here leaves, although its target is an address of this side as well.
          `route add default via ${GATEWAY} dev eth0 onlink table 10`,
          'rule add pref 10 iif lo lookup 10',
          'rule add pref 20 lookup local',
          'rule delete pref 0',
        ].join('\n'),
        ['ip', '-n', `${name}-${side}`, '-batch', '-'],
      );
      await runWith(
        [
          `addr add ${GATEWAY}/32 dev ${side}`,
          `link set ${side} up`,
          `route add default dev ${side} table ${side === 'takers' ? 10 : 20}`,
          `rule add pref 10 iif ${other} lookup ${side === 'takers' ? 10 : 20}`,
          // What the machine itself says, such as a refusal, is for who has asked.
          ...(side === 'callers' ? [`route add default dev ${side}`] : []),
        ].join('\n'),
        ['ip', '-n', name, '-batch', '-'],
      );
    }
    // Each refusal is told at once, since the test waits for it.
    const settings =
      'cd /proc/sys/net/ipv4; echo 1 > ip_forward; echo 0 > icmp_ratemask; ' +
      'for one in conf/*; do echo 1 > $one/accept_local; echo 0 > $one/rp_filter; done';
    for (const space of spaces) await runWith('', [...inside(space), 'sh', '-c', settings]);
    for (const side of SIDES) {
      const served = side === 'takers' ? addresses : [];
      const [command, ...words] = [
        ...inside(`${name}-${side}`),
        process.execPath,
        script,
        ...served,
      ];
      programs.push(spawn(command!, words, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] }));
    }
    await Promise.all(programs.map((program) => once(program, 'message')));
  } catch (error) {
    await close();
    throw error;
  }
  const [callers] = programs as [ChildProcess];
  return {
    nft: (text) => runWith(text, [...inside(name), 'nft', '-f', '-']),
    attempt: async (attempts) => {
      const answer = once(callers, 'message') as Promise<[readonly Outcome[]]>;
      callers.send(attempts);
      return (await answer)[0];
    },
    close,
  };
}
