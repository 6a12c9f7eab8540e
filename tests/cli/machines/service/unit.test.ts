// The unit of the service is the example with another command.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import {
  commandText,
  MEMBERSHIP_OVER_EXIT,
  SERVICE_VARIABLE,
  unitFlags,
  unitText,
} from '../../../../cli/machines/service/unit.ts';

const example = readFileSync('examples/skein.service', 'utf8');

describe('the unit of the service', () => {
  it('is the example but for its command', () => {
    const unit = unitText(example, ['/bin/skein', 'up', '--name=one']);
    assert.equal(unit.replace('/bin/skein up --name=one', '/usr/local/bin/skein up'), example);
  });

  it('tells the peer that it is a service, and does not restart one whose membership is over', () => {
    const lines = example.split('\n');
    assert.ok(lines.includes(`Environment=${SERVICE_VARIABLE}=1`));
    assert.ok(lines.includes(`RestartPreventExitStatus=${MEMBERSHIP_OVER_EXIT}`));
  });

  it('escapes arguments that systemd would interpret', () => {
    const words = [
      'skein',
      'up',
      '--label=a=b c',
      '--label=p=5%',
      '--label=d=$HOME',
      '--label=q="',
    ];
    assert.equal(
      commandText(words),
      String.raw`skein up "--label=a=b c" --label=p=5%% --label=d=$$HOME "--label=q=\""`,
    );
  });

  it('gives back the flags that were written into it', () => {
    const flags = [
      '--data=/data of mine',
      '--token-file=/my "token"',
      String.raw`--label=a=5%$$\n`,
      '--data=/a\nb',
      '--data=/a\rb',
    ];
    const unit = unitText(example, ['/usr/bin/node', '/skein.js', 'up', ...flags]);
    assert.deepEqual(unitFlags(unit), flags);
    assert.doesNotMatch(unit, /\r/);
  });

  it('reads a command that was edited by hand', () => {
    assert.deepEqual(unitFlags('ExecStart=/bin/skein up \\\n  --name one\n'), ['--name', 'one']);
  });
});
