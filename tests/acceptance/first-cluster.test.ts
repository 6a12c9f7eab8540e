// docs/tutorials/first-cluster.md, from bare Debian to a site that answers over HTTPS.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { useSite } from './site-fixture.ts';
import { stepsOf } from './tutorial-page.ts';
import { followTutorial, readTutorial } from './tutorial-run.ts';

const commandsOf = (page: string): readonly string[] =>
  stepsOf(page).flatMap((step) => ('command' in step ? step.command : []));

describe('the tutorial of a first cluster', function () {
  const site = useSite(this, ['m1', 'm2', 'm3']);

  it('has at most eight distinct commands, which are those of the README', () => {
    const commands = commandsOf(readTutorial('first-cluster'));
    assert.ok(new Set(commands).size <= 8, commands.join('\n'));
    assert.deepEqual(commandsOf(readFileSync('README.md', 'utf8')), commands);
  });

  it('works as written, and ends with a cluster that passes its probe', async () => {
    await followTutorial('first-cluster', site());
    await site().machine('m2').run('skein doctor --probe');
  });
});
