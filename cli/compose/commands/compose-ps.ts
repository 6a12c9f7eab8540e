// `skein compose ps`: the pods of the project in this folder, as a table or as JSON.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { formatValue } from '../../output/object-output.ts';
import { formatTable, visible } from '../../output/table.ts';
import type { Command } from '../../shell/command.ts';
import { agoText } from '../../shell/ages.ts';
import { asFailure, isUnavailable, wrongUsage } from '../../shell/failure.ts';
import { serviceNameOf } from '../deploy/plan.ts';
import { inDeployedProject, selectionFlags, type InProject } from '../service-flags.ts';
import { oneOffPodsOf, podsOf, podState } from '../service-pods.ts';
import { objectName } from '../translate/names.ts';
import { explanationOf, NOT_EXAMINED, type FindingObject } from '../../../actors/index.ts';
import { listFindings } from '../../client/findings.ts';
import { warningLine } from '../../shell/warnings.ts';

interface ServicePods {
  readonly key: string;
  readonly pods: readonly Pod[];
  /** The worst finding about the service. */
  readonly finding?: FindingObject['status'] | undefined;
}

/** The verdict of `skein why`. The pods are listed even if there is none, but with a warning if there should be one. */
async function withFindings(
  { objects, terminal }: InProject,
  services: readonly ServicePods[],
): Promise<readonly ServicePods[]> {
  const { client, namespace } = objects;
  const findings = await listFindings(client, namespace, { logs: 'true' }).catch(
    (error: unknown): readonly FindingObject[] => {
      if (!isUnavailable(error))
        terminal.err(
          warningLine(
            'unknown-state',
            `the health of the services is unknown: ${asFailure(error).message}`,
          ),
        );
      return [];
    },
  );
  const unexamined = findings.find(({ status }) => status.rule === NOT_EXAMINED);
  if (unexamined !== undefined)
    terminal.err(warningLine('unknown-state', `${visible(unexamined.status.title)}.`));
  const problems = findings.map(({ status }) => status).filter(({ impact }) => impact !== 'note');
  return services.map((service) => ({
    ...service,
    finding: problems.find(({ subject, affects }) =>
      [subject, ...affects].some(
        ({ kind, name }) =>
          /^(Deployment|DaemonSet|Job|CronJob|Service)$/.test(kind) &&
          name === objectName(service.key),
      ),
    ),
  }));
}

const causeOf = ({ title, cause, observations }: FindingObject['status']): string =>
  [title, explanationOf(cause, observations)].filter(Boolean).join(': ');

const findingsText = (services: readonly ServicePods[], namespace: string): string =>
  [...new Set(services.flatMap(({ finding }) => finding ?? []))]
    .map(
      (finding) =>
        `${finding.impact}: ${visible(causeOf(finding))}. See \`skein why -n ${namespace}\`.\n`,
    )
    .join('');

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

/** The fields that scripts read from `docker compose ps --format json`, the machine, and the service's finding. */
function recordOf(project: string, { key, finding }: ServicePods, pod: Pod): object {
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
    Impact: finding?.impact ?? '',
    Cause: finding === undefined ? '' : causeOf(finding),
  };
}

function tableOf(services: readonly ServicePods[], nowMs: number): string {
  const rowOf = ({ key, finding }: ServicePods, pod: Pod): readonly string[] => [
    key,
    finding === undefined ? podState(pod) : `${podState(pod)} (${finding.impact})`,
    String(pod.status?.containerStatuses?.[0]?.restartCount ?? 0),
    agoText(pod.metadata!.creationTimestamp, nowMs),
    pod.spec!.nodeName ?? '',
    pod.metadata!.name!,
    pod.spec!.containers[0]!.image!.replace(/(@sha256:.{12}).*/, '$1'),
  ];
  const rows = services.flatMap((service) =>
    service.pods.length === 0
      ? [[service.key, 'not running']]
      : service.pods.map((pod) => rowOf(service, pod)),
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
    const judged = await withFindings(invocation, states.length === 0 ? all : present);
    if (format === 'table') {
      terminal.out(tableOf(judged, objects.client.clock.wallMs()));
      return terminal.err(findingsText(judged, objects.namespace));
    }
    const records = judged.flatMap((service) =>
      service.pods.map((pod) => recordOf(objects.project, service, pod)),
    );
    if (args.text('output') === undefined) print(records.map((record) => JSON.stringify(record)));
    else terminal.out(formatValue(records, 'json'));
  }),
};
