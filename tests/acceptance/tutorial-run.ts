// Follows a tutorial on the machines of a site, as a user would.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { CommandResult } from './shell.ts';
import type { Site } from './site.ts';
import { commandForSite, outputAsOnPage } from './tutorial-addresses.ts';
import { compareOutput, stepsOf, type Comparison } from './tutorial-page.ts';
import { eventually } from '../until.ts';

/** Read-only commands. A user repeats them until they show what the page shows. */
const READ_ONLY =
  /^curl |^skein (get|why|logs) |^kubectl .*\b(get|logs) |^skein (zones|upgrade|doctor|dns|(move|protect) \w+)$|'select /;

export const readTutorial = (name: string): string =>
  readFileSync(`docs/tutorials/${name}.md`, 'utf8');

/** `actions` carry out the page's `<!-- test: NAME -->` steps. With SKEIN_TRANSCRIPT=1, all output is printed. */
export async function followTutorial(
  name: string,
  site: Site,
  actions: Readonly<Record<string, () => Promise<unknown>>> = {},
): Promise<void> {
  let token = '';
  const runOn = async (host: string, shown: string, output: readonly string[]): Promise<void> => {
    const command = commandForSite(site, host, shown).replace(/\b(TOKEN|LINK)\b/, token);
    const run = (): Promise<CommandResult> =>
      host === 'laptop' ? site.onLaptop(command) : site.machine(host).tryRun(command);
    const compare = (result: CommandResult): Comparison =>
      compareOutput(output, outputAsOnPage(site, result.output));
    const isAsShown = (result: CommandResult): boolean =>
      result.code === 0 && !('missing' in compare(result));
    const result = READ_ONLY.test(command) ? await eventually(run, isAsShown) : await run();
    const transcript = `${host}# ${command}\n${result.output}`;
    if (process.env['SKEIN_TRANSCRIPT'] === '1') process.stdout.write(transcript);
    assert.equal(result.code, 0, transcript);
    const compared = compare(result);
    if ('missing' in compared)
      assert.fail(`the page shows "${compared.missing}" for\n${transcript}`);
    token = compared.token ?? token;
  };
  for (const step of stepsOf(readTutorial(name))) {
    if ('action' in step) {
      assert.ok(step.action in actions, `the test has no action "${step.action}"`);
      await actions[step.action]!();
    } else {
      for (const host of step.hosts) await runOn(host, step.command, step.output);
    }
  }
}
