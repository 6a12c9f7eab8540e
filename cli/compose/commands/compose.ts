// `skein compose VERB`: the commands of `docker compose` for the project in this folder, as layers over Skein's own.

import {
  selectionFlags,
  unneeded,
  inProject,
  invocationOf,
  podsOf,
  podState,
} from '../service-flags.ts';
import { composeExecCommands } from './compose-exec.ts';
import { composeLifecycleCommands } from './compose-lifecycle.ts';
import { composeVersionCommands } from './compose-versions.ts';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { serviceNameOf } from '../deploy/plan.ts';
import { projectFlags, projectOf } from '../project-flags.ts';
import { objectName, PROJECT_LABEL, SERVICE_LABEL } from '../translate/names.ts';
import { formatValue } from '../../output/object-output.ts';
import { formatTable, visible } from '../../output/table.ts';
import type { Command } from '../../shell/command.ts';
import { agoText } from '../../shell/durations.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { deployCommand, undeployCommand } from './deploy.ts';
import { logsCommand, printFound } from '../../workloads/commands/logs.ts';

const ps: Command = {
  name: 'compose ps',
  summary: 'List the pods of the project, by service',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    all: unneeded('a'),
    quiet: { short: 'q', help: 'only the names of the pods' },
  },
  asksPeer: true,
  run: inProject(async (invocation) => {
    const { args, terminal, objects, project } = invocation;
    // A rollback may bring back a service that the file no longer has.
    const known = [...invocation.keys, ...project.inactiveServices].map(objectName);
    const deployed = args.positionals.length > 0 ? [] : await objects.list('Deployment');
    const keys = [
      ...invocation.keys,
      ...deployed.map(serviceNameOf).filter((name) => !known.includes(name)),
    ];
    const pods = await Promise.all(keys.map((key) => podsOf(invocation, key)));
    if (args.isSet('quiet') === true)
      return terminal.out(
        pods
          .flat()
          .map(({ metadata }) => `${metadata!.name}\n`)
          .join(''),
      );
    const rowOf = (key: string, pod: Pod): readonly string[] => [
      key,
      podState(pod),
      String(pod.status?.containerStatuses?.[0]?.restartCount ?? 0),
      agoText(pod.metadata!.creationTimestamp, Date.now()),
      pod.spec!.nodeName ?? '',
      pod.metadata!.name!,
      pod.spec!.containers[0]!.image!.replace(/(@sha256:.{12}).*/, '$1'),
    ];
    const rows = keys.flatMap((key, index) =>
      pods[index]!.length === 0
        ? [[key, 'not running']]
        : pods[index]!.map((pod) => rowOf(key, pod)),
    );
    terminal.out(
      formatTable([['SERVICE', 'STATE', 'RESTARTS', 'AGE', 'MACHINE', 'POD', 'IMAGE'], ...rows]),
    );
  }),
};

const logs: Command = {
  name: 'compose logs',
  summary: 'Print the logs of all replicas of the services',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    file: {
      value: 'FILE',
      repeatable: true,
      help: 'a Compose file; `-f FILE` works before `logs`',
    },
    follow: logsCommand.flags['follow']!,
    tail: { value: 'N', help: 'only the last N lines in total, or of each pod with -f' },
    since: { value: 'TIME', help: 'only lines newer than TIME: 30s, 5m, 2h' },
    timestamps: { short: 't', help: 'with the time of each line' },
  },
  asksPeer: true,
  endsWhenUnread: true,
  examples: ['skein compose logs -f', 'skein compose logs --tail 100 web'],
  run: inProject(async (invocation) => {
    const { args, project, keys } = invocation;
    const own = invocationOf(invocation, logsCommand, [
      `--selector=${PROJECT_LABEL}=${objectName(project.model.name)},${SERVICE_LABEL} in (${keys.map(objectName).join()})`,
      ...['follow', 'timestamps'].flatMap((flag) => (args.isSet(flag) === true ? `--${flag}` : [])),
      ...['tail', 'since'].flatMap((flag) =>
        [undefined, 'all'].includes(args.text(flag)) ? [] : `--${flag}=${args.text(flag)}`,
      ),
    ]);
    if (args.isSet('follow') === true) return logsCommand.run(own);
    // The search merges the lines of all pods by time, and names the pod of each.
    return void (await printFound(own, await own.session()));
  }),
};

const config: Command = {
  name: 'compose config',
  summary: 'Print the project after merging and interpolation',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    format: { value: 'FORMAT', help: 'yaml (default) or json' },
    services: { help: 'only the names of the services' },
    quiet: { short: 'q', help: 'only check the files' },
  },
  asksPeer: false,
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const format = args.text('format') ?? 'yaml';
    if (format !== 'yaml' && format !== 'json')
      throw wrongUsage(`--format ${format} is not yaml or json.`, config.name);
    const { model, warnings } = projectOf(invocation);
    for (const warning of warnings) terminal.err(`Warning: ${visible(warning)}\n`);
    if (args.isSet('quiet') === true) return;
    const names = Object.keys(model.services).map((key) => `${key}\n`);
    terminal.out(args.isSet('services') === true ? names.join('') : formatValue(model, format));
  },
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
  },
  examples: ['skein compose up -d'],
};

const down: Command = {
  ...undeployCommand,
  name: 'compose down',
  summary: 'The same as `skein undeploy`',
  flags: {
    ...projectFlags,
    volumes: { ...undeployCommand.flags['delete-volumes']!, short: 'v' },
    'remove-orphans': unneeded(),
  },
  examples: ['skein compose down'],
  run: ({ args, ...invocation }) =>
    undeployCommand.run({
      ...invocation,
      args: { ...args, isSet: (flag) => args.isSet(flag === 'delete-volumes' ? 'volumes' : flag) },
    }),
};

export const composeCommands: readonly Command[] = [
  up,
  down,
  ps,
  logs,
  ...composeExecCommands,
  ...composeLifecycleCommands,
  ...composeVersionCommands,
  config,
];
