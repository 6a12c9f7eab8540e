// `skein deploy` and `skein undeploy`, or `compose up` and `compose down`: run a Compose project, and remove it.

import { claimText } from '../deploy/plan.ts';
import {
  connectProject,
  optionalProjectOf,
  projectFlags,
  projectNamespace,
  projectOf,
  projectSession,
} from '../project-flags.ts';
import { documentOf, formatValue } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { wrongUsage } from '../../shell/failure.ts';
import {
  type DeployOptions,
  deployProject,
  previewDeployment,
  projectManifests,
} from '../deploy/deploy-project.ts';
import { withEarlyBuild } from '../deploy/early-build.ts';
import { draftOf } from '../deploy/translation.ts';
import { builderFlag, registryAuthFlag, timeoutFlag, timeoutOf } from '../deploy-flags.ts';
import { connectDeployedProject } from '../deployed-project-flags.ts';
import { undeployProject } from '../deploy/undeploy-project.ts';
import { checkStopTimeout, stopTimeoutFlag } from '../stop-timeout.ts';
import { unneeded } from '../service-flags.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';
import { mountSetting } from '../translate/extension.ts';
import { connectWithVariables } from '../variables/variable-flags.ts';

const PULL_POLICIES = ['always', 'missing', 'never'];

async function printManifests(invocation: Invocation, format: 'yaml' | 'json'): Promise<void> {
  const { terminal } = invocation;
  const project = projectOf(invocation);
  const namespace = projectNamespace(invocation, project.model);
  const objects = await projectManifests(terminal, project, namespace, () =>
    connectProject(invocation, project.model),
  );
  terminal.out(
    format === 'json'
      ? formatValue(
          documentOf(
            objects.map((object) => ({ object })),
            false,
          ),
          format,
        )
      : objects.map((object) => formatValue(object, format)).join('---\n'),
  );
}

async function deploy(invocation: Invocation, prefersBuild: boolean): Promise<void> {
  const { args } = invocation;
  const format = args.text('output');
  if (format !== undefined && format !== 'yaml' && format !== 'json')
    throw wrongUsage(`-o ${format} is not a format: use yaml or json.`);
  if (format !== undefined && args.isSet('dry-run') === true)
    return printManifests(invocation, format);
  // Someone who has forgotten --dry-run expects manifests, and no deployment.
  if (format === 'yaml')
    throw wrongUsage(
      '-o yaml prints the manifests, and needs --dry-run. For the result of a deployment, use -o json.',
    );
  const terminal =
    format === undefined
      ? invocation.terminal
      : { ...invocation.terminal, out: invocation.terminal.err };
  const timeoutMs = timeoutOf(invocation);
  const policy = args.text('pull');
  if (policy !== undefined && !PULL_POLICIES.includes(policy))
    throw wrongUsage(`--pull ${policy} is not one of ${PULL_POLICIES.join(', ')}.`);
  const silent = { ...terminal, err: (): void => undefined };
  const { project, objects } = await connectWithVariables(invocation, args.positionals, {
    check: (local) => void draftOf(silent, local, projectNamespace(invocation, local.model)),
  });
  const options: DeployOptions = {
    project,
    draft: draftOf(terminal, project, objects.namespace),
    policy,
    passesLogins: args.isSet('with-registry-auth') === true,
    timeoutMs,
    prefersBuild,
    named: args.positionals,
    recreates: args.isSet('force-recreate') === true,
    deletesVolumes: args.isSet('delete-volumes') === true,
    removesOrphans: args.isSet('remove-orphans') === true,
    allowsEmptyVolumes:
      args.isSet('empty-volumes') === true || args.isSet('delete-volumes') === true,
  };
  if (args.isSet('dry-run') === true) return previewDeployment({ objects, terminal }, options);
  const session = await projectSession(invocation, project.model);
  const result = await withEarlyBuild(
    { client: session.client, terminal },
    options,
    args.text('builder'),
    (getBuilder) => deployProject(session, { objects, terminal }, options, getBuilder),
  );
  if (format !== undefined) invocation.terminal.out(formatValue(result, format));
}

async function undeploy(invocation: Invocation, deletesVolumes: boolean): Promise<void> {
  const { args, terminal } = invocation;
  expectNoArguments(
    args,
    'To remove one service, delete it from the file and deploy. Name a project with -p.',
  );
  const name = args.text('project-name');
  // With a name, the files are optional, but they may say in which cluster the project is.
  const { project: inferredFrom, objects } =
    name === undefined
      ? await connectDeployedProject(invocation)
      : {
          project: undefined,
          objects: await connectProject(invocation, optionalProjectOf(invocation) ?? { name }),
        };
  await checkStopTimeout(args, objects);
  const { services, claims } = await undeployProject(
    { objects, terminal },
    { deletesVolumes, inferredFrom },
  );
  const rows = [
    ...services.map((service) => ['removed', service]),
    ...claims.map((claim) => [deletesVolumes ? 'deleted' : 'kept', claimText(claim)]),
  ];
  terminal.out(
    formatTable(rows) ||
      `Project ${objects.project} has nothing in namespace ${objects.namespace}.\n`,
  );
  if (deletesVolumes && claims.length > 0)
    terminal.err('`skein volumes trash` shows administrators what can still be undeleted.\n');
}

const deployCommand: Command = {
  name: 'deploy',
  summary: 'Build and run the Compose project in this folder, and print its URLs',
  usage: '[SERVICE…]',
  flags: {
    ...projectFlags,
    profile: { value: 'NAME', repeatable: true, help: 'also deploy the services of this profile' },
    builder: builderFlag,
    pull: { value: 'POLICY', help: 'always, missing or never, in place of `pull_policy`' },
    'with-registry-auth': registryAuthFlag,
    'force-recreate': { help: 'also restart unchanged services, and run one-shot services again' },
    timeout: timeoutFlag,
    'delete-volumes': {
      help: 'delete the volumes that the file no longer has; warns if they skip the trash',
    },
    'empty-volumes': {
      help: 'let a new, empty volume take the place of one with data, without asking',
    },
    'remove-orphans': { help: 'remove the services that the file no longer has, without asking' },
    'dry-run': { help: 'show the plan, and build and change nothing' },
    output: {
      short: 'o',
      value: 'FORMAT',
      help: 'json for the result; with --dry-run, yaml or json for the manifests',
    },
  },
  asksPeer: true,
  examples: [
    'skein deploy',
    'skein deploy -f compose.yaml -f compose.production.yaml',
    'skein deploy --dry-run -o yaml',
  ],
  run: (invocation) => deploy(invocation, true),
};

const deleteVolumesFlag = { help: 'also delete the volumes; warns if they skip the trash' };

const undeployCommand: Command = {
  name: 'undeploy',
  summary: 'Remove the services of a Compose project, and keep its volumes',
  usage: '',
  flags: {
    ...projectFlags,
    'delete-volumes': deleteVolumesFlag,
  },
  asksPeer: true,
  examples: ['skein undeploy', 'skein undeploy -p shop --delete-volumes'],
  run: (invocation) => undeploy(invocation, invocation.args.isSet('delete-volumes') === true),
};

const up: Command = {
  ...deployCommand,
  name: 'compose up',
  summary: 'Like `skein deploy`, but a published image is preferred to its `build`',
  flags: {
    ...deployCommand.flags,
    detach: unneeded('d'),
    build: { help: 'build a service with both `image` and `build`, in place of pulling it' },
    wait: unneeded(),
    'renew-anon-volumes': {
      short: 'V',
      help: 'refused with the way out: anonymous volumes keep their data',
    },
  },
  examples: ['skein compose up -d'],
  run: (invocation) => {
    const { args } = invocation;
    if (args.isSet('renew-anon-volumes') === true)
      throw wrongUsage(
        `--renew-anon-volumes is not supported, because an anonymous volume may hold a database. For a path that should start afresh in each container, set ${mountSetting('PATH', 'temporary')}. To empty one volume, import an empty folder with \`skein volumes import --replace\`.`,
      );
    return deploy(invocation, args.isSet('build') === true);
  },
};

const down: Command = {
  ...undeployCommand,
  name: 'compose down',
  summary: 'The same as `skein undeploy`',
  flags: {
    ...projectFlags,
    volumes: { ...deleteVolumesFlag, short: 'v' },
    'remove-orphans': unneeded(),
    timeout: stopTimeoutFlag,
    rmi: { value: 'TYPE', help: 'has no effect: built images are always unloaded' },
  },
  examples: ['skein compose down'],
  run: (invocation) => undeploy(invocation, invocation.args.isSet('volumes') === true),
};

export const deployCommands: readonly Command[] = [deployCommand, undeployCommand, up, down];
