// Runs the packaged `skein` on the site's laptop, where a command can be killed or interrupted after any write.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { withTimeout } from '../../../runtime/index.ts';
import {
  checkEnding,
  INTERRUPT_TIMEOUT_MS,
  type Disturbance,
} from '../../simulation/owner/command-process.ts';
import { INTERRUPT_AFTER_MS, type ProjectSite } from '../../simulation/owner/project/site.ts';
import type { ScriptWorld } from '../../simulation/owner/script-world.ts';
import type { Site } from '../site.ts';

const SIGNALS = { kill: 'SIGKILL', interrupt: 'SIGINT' } as const;
/** As a shell reports it. */
const EXIT_BY_SIGNAL = 128;

export interface InstalledLaptop extends Pick<ProjectSite, 'skein' | 'commandCount'> {
  readonly killCommands: () => void;
}

const disturbingVariables = ({ type, afterWrites }: Disturbance): NodeJS.ProcessEnv => ({
  NODE_OPTIONS: `--require=${resolve('tests/acceptance/owner/disturbance.cjs')}`,
  OWNER_DISTURBANCE: `${SIGNALS[type]} ${afterWrites}`,
});

export function openInstalledLaptop(
  world: ScriptWorld,
  { laptopHome: home, laptopNetwork }: Site,
): InstalledLaptop {
  const processGroups = new Set<number>();
  let commandCount = 0;

  const skein: ProjectSite['skein'] = async (line, disturbance) => {
    commandCount++;
    const [program, ...words] = [...laptopNetwork, join(home, 'bin/skein'), ...line.split(' ')];
    const child = spawn(program!, words, {
      cwd: home,
      env: {
        HOME: home,
        PATH: `${home}/bin:${process.env['PATH']}`,
        ...(disturbance && disturbingVariables(disturbance)),
      },
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const group = child.pid!;
    processGroups.add(group);
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.setEncoding('utf8').on('data', (text: string) => (output += text));
    const ctrlC = world.clock.setTimer(INTERRUPT_AFTER_MS, () => {
      output += `[${SIGNALS.interrupt}]\n`;
      process.kill(-group, SIGNALS.interrupt);
    });
    child.once('exit', () => {
      ctrlC.cancel();
      processGroups.delete(group);
    });
    const exitCode = await withTimeout(
      world.clock,
      INTERRUPT_AFTER_MS + INTERRUPT_TIMEOUT_MS,
      once(child, 'close').then(() => child.exitCode ?? EXIT_BY_SIGNAL),
    );
    checkEnding(world, { prompt: 'laptop', line, exitCode, output });
    return {
      isDone: exitCode === 0,
      output,
      wasKilled: child.signalCode === SIGNALS.kill,
      wasInterrupted: output.includes(`[${SIGNALS.interrupt}]`),
    };
  };

  return {
    skein,
    commandCount: () => commandCount,
    killCommands: () => processGroups.forEach((group) => process.kill(-group, SIGNALS.kill)),
  };
}
