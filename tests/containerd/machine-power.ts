// Cuts and restores the power of a test machine in its own network namespace: memory is lost, and the disk stays.

import { execFile } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { places } from './engine-config.ts';
import { endProcesses, unmountBelow } from './machine-end.ts';
import type { Machine } from './machine.ts';

const run = promisify(execFile);

/** Of the network there is only what a machine has by itself. */
const WIPE = `
nft flush ruleset
conntrack --flush 2>/dev/null
ip -oneline link | sed 's/^[0-9]*: //; s/[:@].*//' | grep -vx -e lo -e eth0 | xargs -r -n 1 ip link delete
for family in -4 -6; do ip $family route flush table all; done
ip address flush dev eth0
for link in lo eth0; do ip link set $link down; ip link set $link up; done
ip address add "$1/24" dev eth0`;

/** The peer is ended by whoever started it. */
export async function takePower(machine: Machine): Promise<void> {
  const { inside, directory, address, engine, registry } = machine;
  await machine.setPlugged(false);
  await Promise.all([engine.kill(), registry.kill()]);
  await endProcesses(directory);
  await endOthers(inside);
  await unmountBelow(directory);
  for (const gone of [...memoryOf(directory), join(directory, places.state)]) {
    rmSync(gone, { recursive: true, force: true });
  }
  const [program = '', ...words] = inside;
  await run(program, [...words, 'sh', '-c', WIPE, 'wipe', address]);
}

export async function givePower(machine: Machine): Promise<void> {
  await machine.setPlugged(true);
  await Promise.all([machine.registry.start(), machine.engine.start()]);
}

/** Programs that outlive their peer, such as a proxy. A relay of the test is a child of this process. */
async function endOthers([, place = '']: readonly string[]): Promise<void> {
  const name = place.split('/').at(-1)!;
  const { stdout } = await run('ip', ['netns', 'pids', name]);
  for (const pid of stdout.split('\n').filter((text) => text !== '')) {
    const status = existsSync(`/proc/${pid}/status`)
      ? readFileSync(`/proc/${pid}/status`, 'utf8')
      : '';
    if (status.includes(`PPid:\t${process.pid}\n`)) continue;
    await run('kill', ['-9', pid]).catch(() => undefined);
  }
}

/** Where the peer keeps state that a reboot clears, including the addresses of pods. */
function memoryOf(directory: string): readonly string[] {
  const configurations = join(directory, 'cni');
  return readdirSync(configurations).flatMap((name) => {
    const text = readFileSync(join(configurations, name), 'utf8');
    const [, place] = /"dataDir": "(\/run\/skein\/[^"]+)"/.exec(text) ?? [];
    return place === undefined ? [] : [dirname(place)];
  });
}
