// The commands that the doctor suggests bring a database back, after a few chosen faults.

import { deepEqual } from 'node:assert/strict';
import { checkDoctor } from './doctor-checker.ts';

describe("the doctor's advice", () => {
  const trial = {
    isAutomatic: false,
    officePeers: 1,
    primary: 'aws',
    hasUncopiedClaim: false,
  } as const;

  it('leads through a failover to a cordoned standby that lacks a claim', async () => {
    const faults = ['cordoned standby', 'primary zone'] as const;
    const { commands, violations } = await checkDoctor(1, {
      ...trial,
      hasUncopiedClaim: true,
      faults,
    });
    deepEqual(violations, []);
    const hasRun = (word: string): boolean => commands.some((command) => command.includes(word));
    deepEqual(['uncordon', '--accept-empty'].filter(hasRun), ['uncordon', '--accept-empty']);
  });

  it('recovers the vote first when only the standby is left', async () => {
    const faults = ['third zone', 'primary zone'] as const;
    const { commands, violations } = await checkDoctor(2, { ...trial, faults });
    deepEqual([violations, commands.at(-1)], [[], 'skein zones lost aws']);
  });
});
