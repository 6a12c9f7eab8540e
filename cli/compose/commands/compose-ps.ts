// `skein compose ps`: the pods of the project in this folder, as a table or as JSON.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { formatValue } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import type { Command } from '../../shell/command.ts';
import { agoText } from '../../shell/durations.ts';
import { wrongUsage } from '../../shell/failure.ts';
import { serviceNameOf } from '../deploy/plan.ts';
import { inDeployedProject, selectionFlags, type InProject } from '../service-flags.ts';
import { oneOffPodsOf, podsOf, podState } from '../service-pods.ts';
import { objectName } from '../translate/names.ts';

interface ServicePods {
  readonly key: string;
  readonly pods: readonly Pod[];
}

async function servicePods({
  args,
  objects,
  project,
  keys,
}: InProject): Promise<readonly ServicePods[]> {
  // A service may be of an inactive profile, and a rollback may bring back one that the file no longer has.
  const known = keys.map(objectName);
  const keyOf = (name: string): string =>
    project.inactiveServices.find((key) => objectName(key) === name) ?? name;
  const deployed = args.positionals.length > 0 ? [] : await objects.list('Deployment');
  const all = [
    ...keys,
    ...deployed
      .map(serviceNameOf)
      .filter((name) => !known.includes(name))
      .map(keyOf),
  ];
  return Promise.all(
    all.map(async (key) => {
      const oneOffs = args.isSet('all') === true ? await oneOffPodsOf(objects, key) : [];
      return { key, pods: [...(await podsOf(objects, key)), ...oneOffs] };
    }),
  );
}

/** In the words of Docker. */
function dockerState(pod: Pod): string {
  const { state, restartCount = 0 } = pod.status?.containerStatuses?.[0] ?? {};
  const own = podState(pod);
  if (own === 'machine unreachable') return 'dead';
  if (own === 'stopping') return 'removing';
  if (state?.terminated !== undefined) return 'exited';
  if (state?.running !== undefined) return 'running';
  return restartCount > 0 ? 'restarting' : 'created';
}

function healthOf(pod: Pod): string {
  if (pod.spec!.containers[0]!.readinessProbe?.exec === undefined || dockerState(pod) !== 'running')
    return '';
  if (podState(pod) === 'running') return 'healthy';
  return pod.status?.containerStatuses?.[0]?.started === true ? 'unhealthy' : 'starting';
}

/** The fields that scripts read from `docker compose ps --format json`, and the machine. */
function recordOf(project: string, key: string, pod: Pod): object {
  const { state, restartCount = 0 } = pod.status?.containerStatuses?.[0] ?? {};
  return {
    ID: pod.metadata!.uid,
    Name: pod.metadata!.name,
    Project: project,
    Service: key,
    Image: pod.spec!.containers[0]!.image,
    CreatedAt: pod.metadata!.creationTimestamp,
    State: dockerState(pod),
    Status: podState(pod),
    Health: healthOf(pod),
    ExitCode: state?.terminated?.exitCode ?? 0,
    Restarts: restartCount,
    Machine: pod.spec!.nodeName ?? '',
  };
}

function tableOf(services: readonly ServicePods[], nowMs: number): string {
  const rowOf = (key: string, pod: Pod): readonly string[] => [
    key,
    podState(pod),
    String(pod.status?.containerStatuses?.[0]?.restartCount ?? 0),
    agoText(pod.metadata!.creationTimestamp, nowMs),
    pod.spec!.nodeName ?? '',
    pod.metadata!.name!,
    pod.spec!.containers[0]!.image!.replace(/(@sha256:.{12}).*/, '$1'),
  ];
  const rows = services.flatMap(({ key, pods }) =>
    pods.length === 0 ? [[key, 'not running']] : pods.map((pod) => rowOf(key, pod)),
  );
  return formatTable([['SERVICE', 'STATE', 'RESTARTS', 'AGE', 'MACHINE', 'POD', 'IMAGE'], ...rows]);
}

export const composePsCommand: Command = {
  name: 'compose ps',
  summary: 'List the pods of the project, by service',
  usage: '[SERVICE…]',
  flags: {
    ...selectionFlags,
    all: { short: 'a', help: 'also the pods of `run`' },
    quiet: { short: 'q', help: 'only the names of the pods' },
    services: { help: 'only the names of the services that have a pod' },
    status: {
      value: 'STATE',
      repeatable: true,
      help: 'only pods in this state, such as running or exited',
    },
    format: {
      value: 'FORMAT',
      help: 'table (default), or json for one line for each pod, as Docker prints it',
    },
    output: { short: 'o', value: 'FORMAT', help: 'json for one array of the same objects' },
  },
  asksPeer: true,
  run: inDeployedProject(async (invocation) => {
    const { args, terminal, objects } = invocation;
    const format = args.text('output') ?? args.text('format') ?? 'table';
    if (format !== 'table' && format !== 'json')
      throw wrongUsage(`${format} is not a format: use table or json.`);
    const states = args.texts('status');
    const isShown = (pod: Pod): boolean => states.length === 0 || states.includes(dockerState(pod));
    const all = (await servicePods(invocation)).map(({ key, pods }) => ({
      key,
      pods: pods.filter(isShown),
    }));
    const present = all.filter(({ pods }) => pods.length > 0);
    const print = (lines: readonly string[]): void =>
      terminal.out(lines.map((line) => `${line}\n`).join(''));
    if (args.isSet('services') === true) return print(present.map(({ key }) => key));
    if (args.isSet('quiet') === true)
      return print(all.flatMap(({ pods }) => pods.map(({ metadata }) => metadata!.name!)));
    if (format === 'table')
      return terminal.out(
        tableOf(states.length === 0 ? all : present, objects.client.clock.wallMs()),
      );
    const records = all.flatMap(({ key, pods }) =>
      pods.map((pod) => recordOf(objects.project, key, pod)),
    );
    if (args.text('output') === undefined) print(records.map((record) => JSON.stringify(record)));
    else terminal.out(formatValue(records, 'json'));
  }),
};
