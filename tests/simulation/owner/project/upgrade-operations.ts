// The owner's upgrades of Skein.

import { installedMachines, installedZones, type PlanOperation } from './project-owner.ts';
import { archiveOf, LATER_RELEASES } from './site.ts';

/** `upgrade`, or `upgrade crashing` for a release that must be rolled back. */
const upgrade: PlanOperation = (owner, [word]) => {
  const number = ++owner.upgradeCount;
  const release = word === 'crashing' ? word : LATER_RELEASES[number % LATER_RELEASES.length]!;
  const allZones = installedZones(owner).length > 1 ? ' --zone all' : '';
  let machines = installedMachines(owner);
  return {
    line: `upgrade apply ${archiveOf(release)}${allZones}`,
    isPlanned: true,
    isObsolete: () => number !== owner.upgradeCount,
    prepare: async () => {
      await owner.writeArchive(release);
      machines = installedMachines(owner);
      return true;
    },
    isPossible: () => release !== 'crashing',
    brokenPromise: async () => {
      if (release === 'crashing') return 'its peer cannot start';
      for (const { name, hasRelease } of machines)
        if (!(await hasRelease(release))) return `${name} has another release`;
      return undefined;
    },
    brokenRefusal: async () => {
      for (const { name, hasRelease, runsPeer } of machines)
        if (!runsPeer() || (await hasRelease('crashing'))) return `${name} was not rolled back`;
      return undefined;
    },
  };
};

const cancel: PlanOperation = (owner) => ({
  line: 'upgrade cancel',
  isPossible: () => false,
  finish: (isDone) => void (isDone && owner.upgradeCount++),
});

export const UPGRADE_OPERATIONS: Readonly<Record<string, PlanOperation>> = {
  upgrade,
  'cancel-upgrade': cancel,
};
