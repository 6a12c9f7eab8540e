// Runs network commands in a long-lived shell, and logs each missing program once.

import type { Logger } from '../../../../runtime/index.ts';
import type { NetworkLinks } from '../pod-network/network-links.ts';
import type { MachineShell } from './machine-shell.ts';

export function createPersistentShell(shell: NetworkLinks, log: Logger): MachineShell {
  const logged = new Set<string>();
  let isClosed = false;
  const notice = (output: string): void => {
    for (const [, missing = ''] of output.matchAll(/(\S+): (?:command )?not found/g)) {
      if (logged.has(missing)) continue;
      logged.add(missing);
      log.warn('a program that Service routing needs is missing', {
        why: `the program ${missing} was not found: install its package`,
      });
    }
  };
  return {
    run: (commands) => {
      // Running a command after closing would start the shell again.
      if (isClosed) return;
      void shell.run(commands).then((done) => done.ok || notice(done.error.message));
    },
    ask: async (command) => {
      if (isClosed) return '';
      const output = await shell.ask(`{ { ${command}; } 2>&1; }`);
      if (!output.ok) return '';
      notice(output.value);
      return output.value;
    },
    close: () => {
      isClosed = true;
      shell.close();
    },
  };
}
