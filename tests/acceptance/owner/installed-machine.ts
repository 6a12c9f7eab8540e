// A test machine as the owner of a project knows it, and the faults that it can have.

import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { MEMBERSHIP_OVER_EXIT } from '../../../cli/machines/service/unit.ts';
import { createFaults, type Faults } from '../../simulation/owner/faults.ts';
import type { EndOutage } from '../../simulation/owner/outages.ts';
import { archiveOf, type SiteMachine } from '../../simulation/owner/project/site.ts';
import type { ScriptWorld } from '../../simulation/owner/script-world.ts';
import type { CommandResult } from '../shell.ts';
import type { Site } from '../site.ts';
import { readPrograms, runsOn, type Program } from './machine-processes.ts';

const UNIT_FILE = 'etc/systemd/system/skein.service';
const HAS_LEFT = `test "$(systemctl show --property=ExecMainStatus --value skein)" = ${MEMBERSHIP_OVER_EXIT}`;

/** The script that begins each fault of a running machine, and the script that ends it. */
const SCRIPTED_FAULTS = {
  crash: [
    'systemctl kill --kill-who=main --signal=KILL skein; systemctl stop skein',
    'systemctl start skein',
  ],
  'stop-peer': ['systemctl stop skein', 'systemctl start skein'],
  'refuse-reboots': [
    'systemctl mask --runtime reboot.target',
    'systemctl unmask --runtime reboot.target',
  ],
} as const;

export interface InstalledMachine extends SiteMachine {
  readonly address: string;
  /** Identifies each running instance of the program. */
  readonly pidsOf: (program: Program) => readonly number[];
  /** Runs a script as root. It fails while the machine is off. */
  readonly tryRun: (script: string) => Promise<CommandResult>;
  /** Updates what the other functions report. */
  readonly observe: () => Promise<void>;
  readonly powerOff: () => EndOutage;
  readonly destroy: () => void;
}

export function createInstalledMachine(
  world: ScriptWorld,
  site: Site,
  name: string,
): InstalledMachine {
  const machine = site.machine(name);
  let state: ReturnType<SiteMachine['state']> = 'bare';
  let isDestroyed = false;
  let [boots, reboots, outageCount] = [0, 0, 0];
  let seen: { readonly systemd?: number | undefined; readonly hasSsh?: boolean } = {};
  /** The power is switched in turn. */
  let switching = Promise.resolve();

  const pidsOf = (program: Program): readonly number[] =>
    readPrograms()
      .filter((running) => running.program === program && runsOn(running, machine))
      .map(({ pid }) => pid);
  const tryRun = async (script: string): Promise<CommandResult> => {
    try {
      return await machine.tryRun(script);
    } catch (error) {
      return { code: null, output: String(error) };
    }
  };
  const readState = (): typeof state => {
    const hasUnit = existsSync(join(machine.root, UNIT_FILE));
    // An installation that fails removes its unit, and the repeated command installs it again.
    if (hasUnit && !isDestroyed && (state === 'bare' || state === 'gone')) state = 'installed';
    if (state !== 'bare' && !hasUnit) state = 'gone';
    return state;
  };
  const switchPower = (change: () => Promise<void>): void =>
    world.spawn((switching = switching.then(change)));
  const powerOff = (): EndOutage => {
    if (outageCount++ === 0) switchPower(machine.powerOff);
    return () => void (--outageCount === 0 && switchPower(machine.boot));
  };

  return {
    name,
    zone: name.slice(0, name.lastIndexOf('-')),
    address: site.addresses.get(name)!.public[0],
    pidsOf,
    tryRun,
    state: readState,
    runsPeer: () => pidsOf('peer').length > 0,
    boots: () => boots,
    reboots: () => reboots,
    hasRelease: async (release) => {
      const executable = readFileSync(join(machine.root, 'usr/local/bin/skein'));
      const { output } = await site.onLaptop(
        `tar -xzOf ${archiveOf(release)} --wildcards 'skein-*/skein' --no-wildcards-match-slash | sha256sum`,
      );
      return output.startsWith(createHash('sha256').update(executable).digest('hex'));
    },
    observe: async () => {
      const now = { systemd: pidsOf('systemd')[0], hasSsh: pidsOf('sshd').length > 0 };
      if (now.systemd !== undefined && now.systemd !== seen.systemd) boots++;
      // A shutdown stops the SSH server first.
      if (seen.hasSsh === true && !now.hasSsh && outageCount === 0) reboots++;
      seen = now;
      const isStopped = readState() === 'installed' && now.hasSsh && pidsOf('peer').length === 0;
      if (isStopped && (await tryRun(HAS_LEFT)).code === 0 && state === 'installed') state = 'left';
    },
    powerOff,
    destroy: () => {
      powerOff();
      isDestroyed = true;
      state = 'gone';
    },
  };
}

export function createMachineFaults(
  world: ScriptWorld,
  machines: readonly InstalledMachine[],
): Faults {
  // A script has no effect on a machine that is off, and a boot ends its fault.
  const scripted =
    ([begin, end]: readonly [string, string]) =>
    (target: readonly InstalledMachine[]): readonly EndOutage[] =>
      target.map(({ tryRun }) => {
        const begun = tryRun(begin);
        return () => world.spawn(begun.then(() => tryRun(end)));
      });
  return createFaults(world, machines, {
    ...Object.fromEntries(
      Object.entries(SCRIPTED_FAULTS).map(([name, scripts]) => [name, scripted(scripts)]),
    ),
    off: (target) => target.map(({ powerOff }) => powerOff()),
    destroy: (target) => {
      for (const machine of target) machine.destroy();
      return [];
    },
  });
}
