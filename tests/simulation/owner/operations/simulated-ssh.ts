// SSH to simulated machines. It knows the scripts that inspect and remove a machine, and runs their `skein` commands.

import { OWN_SKEIN } from '../../../../cli/machines/inspection.ts';
import type { Connections, Remote } from '../../../../cli/machines/ssh.ts';
import { refused, unreachablePeer } from '../../../../cli/shell/failure.ts';
import type { Laptop } from '../laptop.ts';
import type { Machine, OwnerWorld } from '../world.ts';

const SYSTEM_FACTS = [
  'system=Linux',
  'processor=x86_64',
  'systemd=yes',
  'glibc=yes',
  'free=9999999',
];

/** A destination is the name of a machine. */
export function createSimulatedSsh(world: OwnerWorld, laptop: () => Laptop): Connections {
  const purged = new Set<Machine>();

  async function runSkein({ zone, member }: Machine, words: string): Promise<string> {
    const { isDone, output } = await laptop().run(zone, `${words} --peer ${member.name}`);
    if (!isDone) throw refused(output);
    return output;
  }

  async function inspect(machine: Machine): Promise<string> {
    const facts = [...SYSTEM_FACTS, `hostname=${machine.member.name}`];
    if (purged.has(machine)) return facts.join('\n');
    const status = await runSkein(machine, 'status -o json').catch(() => '');
    return [...facts, 'service=yes', `status=${status.replaceAll('\n', '')}`].join('\n');
  }

  const runOn =
    (machine: Machine): Remote['run'] =>
    async (script) => {
      if (script.startsWith('echo "system=')) return inspect(machine);
      if (script.startsWith(OWN_SKEIN))
        return runSkein(machine, script.slice(OWN_SKEIN.length + 1));
      if (script.includes('ExecMainStatus'))
        return machine.member.standing === 'gone' ? 'left' : '';
      if (script !== 'skein uninstall --purge --yes') throw new Error(`not simulated: ${script}`);
      machine.cluster.crash(machine.member, 'power');
      purged.add(machine);
      return '';
    };

  return {
    connect: async (destination) => {
      const machine = world.machines.find(({ member }) => member.name === destination);
      if (machine === undefined) throw unreachablePeer(`Could not resolve hostname ${destination}`);
      return { destination, host: destination, localAddress: '', run: runOn(machine) };
    },
    close: async () => undefined,
  };
}
