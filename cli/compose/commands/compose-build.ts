// `skein compose build`: builds the project's images and sends them to the cluster, without deploying them.

import { pairOf } from '../../objects/create/maker-flags.ts';
import type { Command } from '../../shell/command.ts';
import { builderFlag, timeoutOf } from '../deploy-flags.ts';
import { ensureNamespace } from '../deploy/deployment.ts';
import { builtServices } from '../deploy/images.ts';
import { rememberBuilds } from '../deploy/known-images.ts';
import { findBuilder } from '../build/builder.ts';
import { buildProject } from '../deploy/project-images.ts';
import { withProjectLock } from '../deploy/project-lock.ts';
import { withResolution } from '../deploy/pulling.ts';
import { draftOf } from '../deploy/translation.ts';
import type { ComposeProject } from '../project.ts';
import { inProject, selectionFlags, type InProject } from '../service-flags.ts';

/** The named services, with the flags applied to their `build`. */
function toBuild({ args, project, keys }: InProject): ComposeProject {
  const given = args.texts('build-arg').flatMap((text) => {
    const value = project.environment[text];
    if (text.includes('=')) return [pairOf(text, 'build-arg')];
    return value === undefined ? [] : [[text, value] as const];
  });
  const services = builtServices(project)
    .filter((key) => keys.includes(key) || args.isSet('with-dependencies') === true)
    .map((key) => {
      const service = project.model.services[key]!;
      const build = {
        ...service.build!,
        args: { ...service.build!.args, ...Object.fromEntries(given) },
        ...(args.isSet('no-cache') === true && { no_cache: true }),
        ...(args.isSet('pull') === true && { pull: true }),
      };
      return [key, { ...service, build }] as const;
    });
  return { ...project, model: { ...project.model, services: Object.fromEntries(services) } };
}

export const composeBuildCommand: Command = {
  name: 'compose build',
  summary: 'Build the images and send them to the cluster, for `run` and the next `up`',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    builder: builderFlag,
    'build-arg': { value: 'KEY[=VALUE]', repeatable: true, help: 'an argument of the Dockerfiles' },
    'no-cache': { help: 'build all layers again' },
    pull: { help: 'pull newer base images' },
    'with-dependencies': { help: 'also build the dependencies of the named services' },
    quiet: { short: 'q', help: 'print nothing on standard output' },
  },
  asksPeer: true,
  examples: ['skein compose build --pull'],
  run: inProject(async (invocation) => {
    const { args, objects: unlocked, project } = invocation;
    const terminal =
      args.isSet('quiet') === true
        ? { ...invocation.terminal, out: () => undefined }
        : invocation.terminal;
    const wanted = toBuild(invocation);
    if (builtServices(wanted).length === 0) return terminal.err('No service has a `build`.\n');
    const draft = draftOf(terminal, project, unlocked.namespace);
    const options = {
      project,
      draft,
      policy: undefined,
      passesLogins: false,
      timeoutMs: timeoutOf(invocation),
    };
    await ensureNamespace(unlocked, draft);
    await withProjectLock(unlocked, terminal, async ({ objects }) => {
      const built = await withResolution({ objects, terminal }, options, (resolution) =>
        buildProject(resolution, wanted, () => findBuilder(terminal, args.text('builder'))),
      );
      const hasOwnArguments = args.texts('build-arg').length > 0;
      await rememberBuilds(objects, built, hasOwnArguments ? { hasOwnArguments } : {});
    });
  }),
};
