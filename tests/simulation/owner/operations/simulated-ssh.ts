// SSH to simulated machines. It knows the scripts that inspect, install and remove a machine, and runs their `skein`
// commands.

import { FOUNDER_MARK } from '../../../../cli/machines/service/service-program.ts';
import { OWN_SKEIN } from '../../../../cli/machines/inspection.ts';
import { PORT_CHECK_UNIT } from '../../../../cli/machines/port-probes.ts';
import type { Connections, Remote } from '../../../../cli/machines/ssh.ts';
import { refused, unreachablePeer } from '../../../../cli/shell/failure.ts';
import type { Laptop } from '../laptop.ts';
import type { Machine, OwnerWorld } from '../world.ts';
import { hasService, type InstalledMachines } from './installed-machines.ts';
import type { Install } from './simulated-installer.ts';

const SYSTEM_FACTS = [
  'system=Linux',
  'processor=x86_64',
  'systemd=yes',
  'glibc=yes',
  'free=9999999',
];

export interface SshOptions {
  readonly machines: InstalledMachines;
  /** Runs the commands of a machine's root. */
  readonly root: Laptop;
  readonly install: Install;
}

export interface SimulatedSsh extends Connections {
  readonly isPurged: (machine: Machine) => boolean;
}

/** A destination is the name of a machine. A purged machine cannot be installed again. */
export function createSimulatedSsh(
  world: OwnerWorld,
  { machines, root, install }: SshOptions,
): SimulatedSsh {
  const purged = new Set<Machine>();
  const founderMarks = new Map<Machine, string>();
  const flags = new Map<Machine, string>();
  const named = (name: string | undefined): Machine | undefined =>
    world.machines.find(({ member }) => member.name === name);
  /** The machine whose address is in the script. */
  const addressedIn = (script: string): Machine | undefined =>
    named(/([\w-]+)\.test[:/]/.exec(script)?.[1]);

  async function runSkein({ zone, member }: Machine, words: string): Promise<string> {
    const { isDone, output } = await root.run(zone, `${words} --peer ${member.name}`);
    if (!isDone) throw refused(output);
    return output;
  }

  async function inspect(machine: Machine): Promise<string> {
    const facts = [...SYSTEM_FACTS, `hostname=${machine.member.name}`];
    if (purged.has(machine) || !hasService(machine.member)) return facts.join('\n');
    const status = await runSkein(machine, 'status -o json').catch(() => '');
    if (founderMarks.has(machine)) facts.push(`founding=${founderMarks.get(machine)}`);
    facts.push(`ExecStart=skein up ${flags.get(machine) ?? ''}`);
    return [...facts, 'service=yes', `status=${status.replaceAll('\n', '')}`].join('\n');
  }

  function purge(machine: Machine): void {
    machine.member.standing = 'gone';
    machine.cluster.crash(machine.member, 'power');
    purged.add(machine);
  }

  function checkOn({ member }: Machine): void {
    if (!machines.of(member).isOn) throw unreachablePeer(`${member.name}: No route to host`);
  }

  const runOn =
    (machine: Machine): Remote['run'] =>
    async (script, { input = '' } = {}) => {
      checkOn(machine);
      if (script.startsWith('echo "system=')) return inspect(machine);
      if (script.startsWith(OWN_SKEIN))
        return runSkein(machine, script.slice(OWN_SKEIN.length + 1));
      if (script.includes('ExecMainStatus'))
        return machine.member.standing === 'gone' ? 'left' : '';
      // A simulated machine has no systemd that could listen in place of a peer.
      if (script.includes(PORT_CHECK_UNIT) || script.includes('firewall-cmd')) return '';
      if (script.includes('/dev/tcp/'))
        return script
          .split('\n')
          .flatMap((job, index) => (addressedIn(job)?.member.life ? `reached ${index}` : []))
          .join('\n');
      if (script.endsWith(FOUNDER_MARK)) {
        const [, zone] = /^echo '?([\w-]+)/.exec(script) ?? [];
        if (zone === undefined) founderMarks.delete(machine);
        else founderMarks.set(machine, zone);
        return '';
      }
      // These send the executable, delete that copy, and install packages.
      if (script.startsWith('rm -f ') || script.includes(' install --prepare')) return '';
      const [, label] = /^\S+ install (--label=\S+)$/.exec(script) ?? [];
      if (label !== undefined) {
        flags.set(machine, label);
        await machines.of(machine.member).supervisor.restart();
      } else if (script === 'skein uninstall --purge --yes') purge(machine);
      else if (/^\S+ install\b/.test(script))
        await install(machine, { sponsor: addressedIn(script), token: String(input) });
      else world.spawn(Promise.reject(new Error(`not simulated: ${script}`)));
      return '';
    };

  return {
    connect: async (destination) => {
      const machine = named(destination);
      if (machine === undefined) throw unreachablePeer(`Could not resolve hostname ${destination}`);
      checkOn(machine);
      return { destination, reachedAt: undefined, localAddress: '', run: runOn(machine) };
    },
    reaches: async () => true,
    close: async () => undefined,
    isPurged: (machine) => purged.has(machine),
  };
}
