// `skein compose pull`, `history` and `rollback`: move a project to newer images, and back to an earlier version.

import { inDeployedProject, inProject, selectionFlags } from '../service-flags.ts';
import { projectFlags } from '../project-flags.ts';
import { formatTable } from '../../output/table.ts';
import type { Command } from '../../shell/command.ts';
import { agoText } from '../../shell/ages.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { draftOf } from '../deploy/translation.ts';
import { timeoutOf, registryAuthFlag, timeoutFlag } from '../deploy-flags.ts';
import { pullServices } from '../deploy/pulling.ts';
import { rollBackProject } from '../deploy/rollback-project.ts';
import { imagesText } from '../deploy/version-text.ts';
import { versionsOf } from '../deploy/versions.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';
import { connectWithVariables } from '../variables/variable-flags.ts';

const pull: Command = {
  name: 'compose pull',
  summary: 'Pull the newest images of the tags, which the next `up` deploys',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    'with-registry-auth': registryAuthFlag,
    timeout: timeoutFlag,
  },
  asksPeer: true,
  examples: ['skein compose pull', 'skein compose pull web'],
  run: inProject(async (invocation) => {
    const { args, terminal, objects, project, keys } = invocation;
    const results = await pullServices({ objects, terminal }, keys, {
      project,
      draft: draftOf(terminal, project, objects.namespace),
      passesLogins: args.isSet('with-registry-auth') === true,
      timeoutMs: timeoutOf(invocation),
    });
    const rows = results.map(({ key, state, digest = '' }) =>
      state === 'skipped'
        ? [key, state]
        : [key, state, project.model.services[key]?.image ?? '', digest.slice(0, 19)],
    );
    terminal.out(formatTable(rows));
  }),
};

const history: Command = {
  name: 'compose history',
  summary: 'List the last versions of the project, with their commits and images',
  usage: '',
  flags: projectFlags,
  asksPeer: true,
  run: inDeployedProject(async ({ args, objects, terminal }) => {
    expectNoArguments(args, 'A version is of the whole project.');
    const versions = await versionsOf(objects);
    const rows = versions.map((version, index) => [
      String(version.number),
      agoText(version.deployedAt, objects.client.clock.wallMs()),
      version.summary,
      version.commit ?? '-',
      imagesText(version, versions[index - 1]),
    ]);
    terminal.out(formatTable([['VERSION', 'AGE', 'CHANGES', 'COMMIT', 'NEW IMAGES'], ...rows]));
  }),
};

const rollback: Command = {
  name: 'compose rollback',
  summary: 'Return all services to the previous version of the project, or to this one',
  usage: '[VERSION]',
  flags: {
    ...projectFlags,
    timeout: timeoutFlag,
    'dry-run': { help: 'show the plan, and change nothing' },
  },
  asksPeer: true,
  examples: ['skein compose rollback', 'skein compose rollback 3'],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const [wanted, ...more] = args.positionals;
    if (more.length > 0 || !/^\d+$/.test(wanted ?? '1'))
      throw wrongUsage(
        `${args.positionals.join(' ')} is not a number from \`skein compose history\`. For one service, use \`skein rollout undo\`.`,
      );
    const timeoutMs = timeoutOf(invocation);
    const { project, objects } = await connectWithVariables(invocation, [], { prefersLocal: true });
    await rollBackProject(
      { objects, terminal },
      {
        project,
        isNamed: args.text('project-name') !== undefined,
        wanted,
        isDryRun: args.isSet('dry-run') === true,
        timeoutMs,
      },
    );
  },
};

export const composeVersionCommands: readonly Command[] = [pull, history, rollback];
