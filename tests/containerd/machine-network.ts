// The network of a test machine's engine and pods: this machine's, or network namespaces that form an isolated network.
//
//     wire, a bridge: 10.90.0.0/24, with .254 for programs beside the machines
//      |              |              |
//     .1             .2             .3        the machines
//     10.244.1.0/24  10.244.2.0/24  10.244.3.0/24      their pods, and routes to them on each

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { HANG_MS } from '../timeouts.ts';
import { somePorts } from '../some-ports.ts';

const run = promisify(execFile);
/** The registry's, where nobody else is. */
const REGISTRY_PORT = 5000;
const BRIDGES = 200;

export interface MachineNetwork {
  /** The command prefix that runs a program there; empty for this machine. */
  readonly inside: readonly string[];
  /** By which other machines reach it. */
  readonly address: string;
  /** Absent where the engine has no network of pods. */
  readonly podRange?: string;
  readonly podBridge?: string;
  readonly registryPort: number;
  /** The `ip` arguments that name its port on the bridge; absent on this machine. */
  readonly plug?: readonly string[];
  /** The `ip` arguments for the cleanup. */
  readonly toDelete: readonly (readonly string[])[];
}

const ip = async (...words: readonly string[]): Promise<void> =>
  void (await run('ip', words, { timeout: HANG_MS }));

/** On this machine itself, with a bridge and a range for pods that no other test has. */
export async function ownNetwork(): Promise<MachineNetwork> {
  const [registryPort] = await somePorts(1);
  const first = process.pid % BRIDGES;
  for (let i = 0; i < BRIDGES; i++) {
    const place = (first + i) % BRIDGES;
    const podBridge = `skein-test-${place}`;
    // Only one test can create the bridge, which also reserves the address range for it.
    const isMade = await ip('link', 'add', podBridge, 'type', 'bridge').then(
      () => true,
      () => false,
    );
    if (!isMade) continue;
    return {
      inside: [],
      address: '127.0.0.1',
      podRange: `10.245.${place}.0/24`,
      podBridge,
      registryPort: registryPort!,
      toDelete: [['link', 'delete', podBridge]],
    };
  }
  throw new Error(`no bridge can be made, or ${BRIDGES} tests run: ip link add`);
}

let serial = 0;

/** As many namespaces, which reach each other and each other's pods, and nothing else. */
export async function apartNetworks(
  count: number,
  hasPodNetwork: boolean,
): Promise<readonly MachineNetwork[]> {
  const name = `skein-${process.pid}-${serial++}`;
  const wire = `${name}-wire`;
  const places = Array.from({ length: count }, (_, i) => i + 1);
  await ip('netns', 'add', wire);
  await ip('-n', wire, 'link', 'set', 'lo', 'up');
  await ip('-n', wire, 'link', 'add', 'bridge', 'type', 'bridge');
  await ip('-n', wire, 'link', 'set', 'bridge', 'up');
  await ip('-n', wire, 'address', 'add', '10.90.0.254/24', 'dev', 'bridge');
  for (const place of places) await plugIn(`${name}-${place}`, place, wire);
  for (const from of hasPodNetwork ? places : []) {
    for (const to of places.filter((place) => place !== from)) {
      const route = [`10.244.${to}.0/24`, 'via', `10.90.0.${to}`];
      await ip('-n', `${name}-${from}`, 'route', 'add', ...route);
    }
  }
  return places.map((place) => ({
    inside: ['nsenter', `--net=/run/netns/${name}-${place}`],
    address: `10.90.0.${place}`,
    ...(hasPodNetwork && { podRange: `10.244.${place}.0/24`, podBridge: 'pods' }),
    registryPort: REGISTRY_PORT,
    plug: ['-n', wire, 'link', 'set', `to-${place}`],
    // The bridge is deleted with the first machine, when it is no longer needed.
    toDelete: [
      ['netns', 'delete', `${name}-${place}`],
      ...(place === 1 ? [['netns', 'delete', wire]] : []),
    ],
  }));
}

/** The command prefix that runs a program next to the machines, derived from the `inside` prefix of one of them. */
export const besideMachine = ([program = '', place = '']: readonly string[]): readonly string[] => [
  program,
  place.replace(/\d+$/, 'wire'),
];

/** Silently disconnects a machine from the others, or reconnects it. */
export async function setPlugged({ plug }: MachineNetwork, isPlugged: boolean): Promise<void> {
  if (plug === undefined) throw new Error('this machine has no wire that could be cut');
  await ip(...plug, ...(isPlugged ? ['master', 'bridge'] : ['nomaster']));
}

async function plugIn(space: string, place: number, wire: string): Promise<void> {
  await ip('netns', 'add', space);
  await ip('-n', space, 'link', 'set', 'lo', 'up');
  const ends = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', space];
  await ip('-n', wire, 'link', 'add', `to-${place}`, ...ends);
  await ip('-n', wire, 'link', 'set', `to-${place}`, 'master', 'bridge', 'up');
  await ip('-n', space, 'link', 'set', 'eth0', 'up');
  await ip('-n', space, 'address', 'add', `10.90.0.${place}/24`, 'dev', 'eth0');
  const forward = 'echo 1 > /proc/sys/net/ipv4/ip_forward';
  await run('nsenter', [`--net=/run/netns/${space}`, 'sh', '-c', forward]);
}
