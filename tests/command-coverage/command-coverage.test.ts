// Which commands count as tested.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { commands } from '../../cli/command-table.ts';
import { commandsInScript } from './command-log.ts';
import { missingCommands } from './missing-commands.ts';

describe('the record of tested commands', () => {
  it('credits a line to the command that the program runs for it', () => {
    const lines = [
      ['--peer', 'a', 'zones', 'lost', 'paris'],
      ['compose', '-f', 'a.yaml', 'ps'],
      ['nonsense'],
    ];
    const missing = missingCommands(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
    equal(missing.length, commands.length - 2);
    ok(
      missing.includes('zones') &&
        !missing.includes('zones lost') &&
        !missing.includes('compose ps'),
    );
  });

  it('credits a script only with the commands whose failure would have ended it', () => {
    const script = `skein deploy || echo failed; skein get pods | wc -l
      ./skein install 2>&1; ! skein leave; echo 'a; skein backup'; if skein why; then :; fi`;
    deepEqual(commandsInScript(script), [['install', '2>&1']]);
  });
});
