// What `skein install` does with the data that a machine has, and what it refuses.

import assert from 'node:assert/strict';
import type { StoredPeer } from '../../../../actors/index.ts';
import { parseArguments } from '../../../../cli/shell/arguments.ts';
import { installCommand } from '../../../../cli/machines/commands/install.ts';
import type { Arguments } from '../../../../cli/shell/flags.ts';
import { planData, type DataPlan } from '../../../../cli/machines/service/installation-plan.ts';
import { serviceChanges } from '../../../../cli/machines/service/service-flags.ts';

const parse = (line: string): Arguments =>
  parseArguments(installCommand, line.split(' ').filter(Boolean));

function plan(state: StoredPeer['state'], line: string, previous = ''): DataPlan {
  const args = parse(line);
  const [name, token] = [args.text('name'), args.text('token')];
  const membership = {
    cluster: 'c',
    zone: 'z',
    name: 'one',
    isFounder: true,
    isWitness: previous.includes('--witness') ? (true as const) : undefined,
    isForeignToken: (text: string): boolean => text === 'foreign',
  };
  const hasMembership = state === 'member' || state === 'ended';
  return planData({
    options: {
      dataDirectory: '/d',
      ...(name !== undefined && { name }),
      ...(token !== undefined && { join: { address: 'a', token } }),
    },
    changes: serviceChanges(parse(previous), args),
    stored: { id: 'id', choice: undefined, state, ...(hasMembership && { membership }) },
  });
}

describe('the plan of an installation', () => {
  it('keeps the data of a peer that stays in its cluster or returns to it', () => {
    assert.equal(plan('new', '--token foreign'), 'keep');
    assert.equal(plan('member', '--name one --token own'), 'keep');
    assert.equal(plan('ended', '--token own'), 'keep');
  });

  it('replaces data for another cluster, but that of a member only if it is unused', () => {
    assert.equal(plan('left', '--token own'), 'replace');
    assert.equal(plan('ended', '--token foreign'), 'replace');
    assert.equal(plan('member', '--token foreign'), 'replace-if-unused');
  });

  it('does not start a peer whose membership is over', () => {
    for (const state of ['left', 'ended'] as const) {
      assert.throws(() => plan(state, ''), /skein install ADDRESS --token TOKEN/);
    }
  });

  it('refuses the flags that a member would ignore', () => {
    assert.throws(() => plan('member', '--name two'), /called one.* to two/);
    assert.throws(() => plan('member', '--pod-range 10.1.0.0/16'), /--pod-range applies only/);
    assert.throws(() => plan('member', '--restore backup'), /with its own data/);
    assert.throws(() => plan('member', '', '--witness'), /witness cannot become/);
    assert.equal(plan('member', '--pod-range 10.1.0.0/16', '--pod-range 10.1.0.0/16'), 'keep');
  });
});
