// The owner's upgrades of Skein.

import { installedMachines, installedZones, type PlanOperation } from './project-owner.ts';
import { archiveOf, LATER_RELEASES } from './site.ts';

/** `upgrade`, or `upgrade crashing` for a release that must be rolled back. */
const upgrade: PlanOperation = (owner, [word]) => {
  const { upgrades } = owner;
  const number = ++upgrades.begun;
  const release = word === 'crashing' ? word : LATER_RELEASES[number % LATER_RELEASES.length]!;
  const allZones = installedZones(owner).length > 1 ? ' --zone all' : '';
  let machines = installedMachines(owner);
  return {
    line: `upgrade apply ${archiveOf(release)}${allZones}`,
    isPlanned: true,
    // The zone goes on with an upgrade whose command was cut short, and refuses another meanwhile.
    isObsolete: () => number <= upgrades.ended,
    prepare: async () => {
      if (number !== upgrades.begun) return false;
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
    finish: (isDone) => void (isDone && (upgrades.ended = Math.max(upgrades.ended, number))),
    brokenRefusal: async () => {
      for (const { name, hasRelease, runsPeer } of machines)
        if (!runsPeer() || (await hasRelease('crashing'))) return `${name} was not rolled back`;
      return undefined;
    },
  };
};

const cancel: PlanOperation = ({ upgrades }) => ({
  line: 'upgrade cancel',
  isPossible: () => false,
  finish: (isDone) => void (isDone && (upgrades.ended = upgrades.begun)),
});

export const UPGRADE_OPERATIONS: Readonly<Record<string, PlanOperation>> = {
  upgrade,
  'cancel-upgrade': cancel,
};
