// Runs a sequence of a project's owner on installed machines, with the checks of the simulator.

import { existsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createSystemClock, wait, type Clock, type Timer } from '../../../runtime/index.ts';
import { currentArchive } from '../../e2e/released-build.ts';
import { projectScript } from '../../simulation/owner/project/script.ts';
import { archiveOf, FIRST_RELEASE, MACHINE_COUNTS } from '../../simulation/owner/project/site.ts';
import type { ProjectSite } from '../../simulation/owner/project/site.ts';
import type { RunOptions, SequenceResult } from '../../simulation/owner/run-sequence.ts';
import { createScriptWorld, type ScriptWorld } from '../../simulation/owner/script-world.ts';
import { machineNames, ZONES, type Sequence } from '../../simulation/owner/sequence.ts';
import { takeUncaughtErrors } from '../../uncaught-errors.ts';
import { writeChangedRelease } from '../changed-releases.ts';
import { prepareLaptop, writeOnLaptop } from '../compose-site.ts';
import { startSite, type Site } from '../site.ts';
import { startCustomer } from './customer.ts';
import { openInstalledLaptop } from './installed-laptop.ts';
import { createInstalledMachine, createMachineFaults } from './installed-machine.ts';
import type { InstalledMachine } from './installed-machine.ts';
import { SHOP_PROGRAMS, WEB_FILES } from './shop-programs.ts';

const POLL_MS = 100;

/** Only the machines that the sequence can add are booted. */
function neededMachines({ setup, steps }: Sequence): readonly string[] {
  const machines = ZONES.map((zone) => {
    const added = steps
      .filter(({ action, args }) => action === 'add' && args[0] === zone)
      .reduce((sum, { args }) => sum + Number(args[1]), zone === ZONES[0] ? 1 : 0);
    return Math.min(added, MACHINE_COUNTS[zone]!);
  });
  return ZONES.flatMap((zone) => machineNames({ ...setup, machines }, zone));
}

/** A world in real time. After `stop`, none of its timers fires. */
function createRealWorld(print: RunOptions['print']): ScriptWorld & { readonly stop: () => void } {
  const system = createSystemClock();
  const timers = new Set<Timer>();
  let isStopped = false;
  const clock: Clock = {
    ...system,
    setTimer: (delayMs, fire) => {
      const timer = system.setTimer(delayMs, () => timers.delete(timer) && fire());
      if (isStopped) timer.cancel();
      else timers.add(timer);
      return timer;
    },
  };
  const startMs = clock.monotonicMs();
  return {
    ...createScriptWorld({
      clock,
      nowMs: () => clock.monotonicMs() - startMs,
      advanceUntil: async (hasEnded) => {
        while (!hasEnded()) await wait(clock, POLL_MS);
      },
      print: (line) => isStopped || print?.(line),
    }),
    stop: () => {
      isStopped = true;
      for (const timer of timers) timer.cancel();
    },
  };
}

/** The output of a command that root runs on any machine of the zone. Undefined if it fails on all. */
async function askZone(
  machines: readonly InstalledMachine[],
  zone: string,
  line: string,
): Promise<string | undefined> {
  for (const machine of machines) {
    if (machine.zone !== zone || machine.state() !== 'installed' || !machine.runsPeer()) continue;
    const { code, output } = await machine.tryRun(`skein ${line} 2>/dev/null`);
    if (code === 0) return output;
  }
  return undefined;
}

async function runOnSite(
  site: Site,
  sequence: Sequence,
  { print }: RunOptions,
): Promise<SequenceResult> {
  const home = site.laptopHome;
  await prepareLaptop(site);
  writeOnLaptop(site, WEB_FILES);
  symlinkSync(await currentArchive(), join(home, archiveOf(FIRST_RELEASE)));
  const world = createRealWorld(print);
  const startMs = world.clock.monotonicMs();
  const machines = [...site.addresses.keys()].map((name) =>
    createInstalledMachine(world, site, name),
  );
  for (const { observe } of machines) world.every(0.5, observe);
  const laptop = openInstalledLaptop(world, site);
  const customer = startCustomer(world, site, machines);
  const projectSite: ProjectSite = {
    ...laptop,
    ...customer,
    world,
    machines,
    home,
    canReplicate: false,
    sharesHome: false,
    programs: SHOP_PROGRAMS,
    faults: createMachineFaults(world, machines),
    writeArchive: async (release) => {
      if (release !== FIRST_RELEASE && !existsSync(join(home, archiveOf(release))))
        await writeChangedRelease(home, release);
    },
    list: async (zone, resource) => {
      const output = await askZone(machines, zone, `get ${resource} --all-namespaces -o json`);
      return output === undefined ? [] : (JSON.parse(output) as { items: never[] }).items;
    },
    hasQuorum: async (zone) => (await askZone(machines, zone, 'get nodes')) !== undefined,
  };
  let stepsBegun = 0;
  try {
    const violation = await world.run(async () => {
      await projectScript(projectSite, sequence)(() => stepsBegun++);
      await customer.checkDatabase();
    });
    const virtualSeconds = Math.round((world.clock.monotonicMs() - startMs) / 1_000);
    return {
      violation,
      stepsBegun,
      commandCount: laptop.commandCount(),
      virtualSeconds,
      digest: '',
    };
  } finally {
    world.stop();
    laptop.killCommands();
  }
}

async function printLogs(site: Site, { print, logPattern }: RunOptions): Promise<void> {
  if (logPattern === undefined) return;
  for (const name of site.addresses.keys())
    for (const line of (await site.machine(name).readPeerLog()).split('\n'))
      if (logPattern.test(line)) print?.(`${name} ${line}`);
}

export async function runInstalledSequence(
  sequence: Sequence,
  options: RunOptions = {},
): Promise<SequenceResult> {
  const names = neededMachines(sequence);
  const site = await startSite(names, [await currentArchive()], {
    hasSsh: true,
    hasWireGuard: true,
  });
  let result: SequenceResult;
  try {
    result = await runOnSite(site, sequence, options);
    await printLogs(site, options);
  } finally {
    await site.close();
  }
  const [uncaught] = takeUncaughtErrors();
  const crash = uncaught === undefined ? undefined : { check: 'crash', message: uncaught };
  return { ...result, violation: result.violation ?? crash };
}
