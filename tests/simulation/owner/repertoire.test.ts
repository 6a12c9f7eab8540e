// Each command that changes machines, zones, volumes or projects is in an owner's repertoire, or is listed with a reason.

import assert from 'node:assert/strict';
import { commandGroups } from '../../../cli/command-table.ts';
import { commandNamedIn } from '../../../cli/program.ts';
import { generateSequence } from './generator.ts';
import { generateProjectSequence } from './project/generator.ts';
import { runSequence } from './run-sequence.ts';
import { parseSequence, type Sequence } from './sequence.ts';

/** The groups of the help whose commands change none of these. */
const OTHER_GROUPS = [
  'Objects',
  'New objects',
  'Workloads',
  'Images',
  'Networks and DNS',
  'Health and alerts',
  'Access',
  'This program',
  'Called by other commands',
];

const LEFT_OUT: Readonly<Record<string, readonly string[]>> = {
  'It only reads.': [
    'compose logs',
    'compose history',
    'compose config',
    'credential list',
    'volumes trash',
    'machines cloud-init',
    'upgrade',
    'zones',
  ],
  'It runs a program of the user, and changes what that program changes.': [
    'compose exec',
    'compose run',
  ],
  'It is one write of a setting or a credential, and moves nothing itself.': [
    'compose env',
    'credential create',
    'credential revoke',
    'rebalance',
    'eviction',
    'zones grow',
  ],
  'It needs a kernel that enforces network policies, and changes only its own copy.': [
    'backup verify',
  ],
  'It is the first step of `deploy`, and changes no service.': ['compose pull', 'compose build'],
  'It needs tar in a container, which is not simulated.': [
    'volumes import',
    'volumes export',
    'compose cp',
  ],
  "It is one write, and has no effect on an owner's site, which has the newest format level.": [
    'upgrade finish',
  ],
  'It decides which data is given up, so the checks on data would have to know the choice.': [
    'zones accept',
    'zones late',
    'zones recover',
    'recover',
    'rejoin',
  ],
  '`machines add` or `machines remove` does the same on the machine.': [
    'install',
    'uninstall',
    'up',
    'join',
    'leave',
    'zones join',
  ],
};

/** Together, these have every step that runs another command. */
const TOURS: readonly Sequence[] = [
  '1 project: add aws 2 kill=6; again; wait 20; move-volume last interrupt=1; again; backup; restore; replace kill=4; again; deploy; rollback; rename-volume; scale-db; restart db; down; down undeploy; erase; drain web; uncordon; reboot second; look; move-volume last; lose second; remove first',
  '1 project: schedule; upgrade &; wait 3; cancel-upgrade; wait 30; upgrade',
  '1 files goal: move office; evacuate office; wait 30; open office; cordon aws-p01; erase files; purge; apply files; wait 20; lost paris',
  '1 project: add office 1; add paris 1; wait 45; protect zone; wait 20; retire paris',
].map(parseSequence);

const SEED_COUNT = 300;

async function succeedingCommands(sequence: Sequence): Promise<readonly string[]> {
  const transcript: string[] = [];
  const { violation } = await runSequence(sequence, { print: (line) => transcript.push(line) });
  assert.equal(violation, undefined, transcript.join('\n'));
  return transcript.flatMap((line) => {
    const [, words = ''] = /^\S+ \S+\$ skein (.*) => 0/.exec(line) ?? [];
    return commandNamedIn(words.split(' '))?.name ?? [];
  });
}

describe("the owners' repertoire", () => {
  it('has each command that changes machines, zones, volumes or projects, unless a reason is listed', async () => {
    const repertoire = new Set<string>();
    for (const tour of TOURS)
      for (const name of await succeedingCommands(tour)) repertoire.add(name);
    const lacking = commandGroups
      .filter(([group]) => !OTHER_GROUPS.includes(group))
      .flatMap(([, commands]) => commands.map(({ name }) => name))
      .filter((name) => !repertoire.has(name));
    assert.deepEqual(lacking.toSorted(), Object.values(LEFT_OUT).flat().toSorted());
  });

  it('is also that of the generators', () => {
    for (const { setup, steps } of TOURS) {
      const generate = setup.isProject ? generateProjectSequence : generateSequence;
      const generated = new Set(
        Array.from({ length: SEED_COUNT }, (_, seed) => generate(seed).steps)
          .flat()
          .map(({ action }) => action),
      );
      assert.deepEqual(
        steps.filter(({ action }) => !generated.has(action)),
        [],
      );
    }
  });
});
