// `skein compose stop`, `start` and `restart`, as layers over scaling and `skein rollout`.

import { selectionFlags, type InProject, inDeployedProject } from '../service-flags.ts';
import type { ComposeDependency } from '../project.ts';
import { serviceNameOf } from '../deploy/plan.ts';
import { isStopped } from '../deploy/stopping.ts';
import type { KubeObject } from '../translate/context.ts';
import { objectName } from '../translate/names.ts';
import { inStartOrder } from '../translate/translate.ts';
import type { Command } from '../../shell/command.ts';
import { reportingHeldRequests } from '../../network/held-requests.ts';
import { refused } from '../../shell/failure.ts';
import type { ProjectContext } from '../deploy/project-objects.ts';
import { checkStopTimeout, stopTimeoutFlag } from '../stop-timeout.ts';
import { startAndWait, stopAndWait, withWorkloads } from '../service-lifecycle.ts';

type Verb = 'stop' | 'start' | 'restart';

interface Service {
  readonly context: ProjectContext;
  readonly key: string;
  readonly workload: KubeObject;
}

/** The services that the named ones bring with them: dependencies start, and dependents with `restart: true` restart. */
function withRelatedServices(verb: Verb, { project, keys }: InProject): readonly string[] {
  const { services } = project.enabled;
  const order = inStartOrder(project.enabled);
  const selected = new Set(keys);
  const dependenciesOf = (key: string): readonly (readonly [string, ComposeDependency])[] =>
    Object.entries(services[key]?.depends_on ?? {});
  if (verb === 'start')
    for (const key of selected) for (const [other] of dependenciesOf(key)) selected.add(other);
  if (verb === 'restart')
    for (const key of order)
      if (
        dependenciesOf(key).some(([other, { restart }]) => restart === true && selected.has(other))
      )
        selected.add(key);
  return order.filter((key) => selected.has(key));
}

/** `work` returns the service's new state. Unless they are named, services without a lasting workload are skipped. */
const serviceCommand = (
  verb: Verb,
  summary: string,
  work: (invocation: InProject, service: Service) => Promise<string>,
): Command => ({
  name: `compose ${verb}`,
  summary,
  usage: '[SERVICE…]',
  flags: verb === 'start' ? selectionFlags : { ...selectionFlags, timeout: stopTimeoutFlag },
  asksPeer: true,
  run: inDeployedProject((invocation) => {
    const { args, terminal, objects, project, keys } = invocation;
    const inferredFrom = args.text('project-name') === undefined ? project : undefined;
    const run = (): Promise<void> =>
      withWorkloads({ objects, terminal }, inferredFrom, async (context, workloads) => {
        const selected = withRelatedServices(verb, invocation);
        await checkStopTimeout(args, objects, selected);
        for (const key of verb === 'stop' ? selected.toReversed() : selected) {
          // A job has a CronJob for each schedule.
          const [workload, ...further] = workloads.filter(
            (deployed) => serviceNameOf(deployed) === objectName(key),
          );
          // A dependency that runs needs no start. A dependent that the user has stopped stays stopped.
          const isAffected =
            workload !== undefined &&
            workload.kind !== 'CronJob' &&
            isStopped(workload) === (verb === 'start');
          if (!keys.includes(key) && !isAffected) continue;
          for (const other of further) await work(invocation, { context, key, workload: other });
          if (workload?.spec?.replicas === 0 && !isStopped(workload))
            terminal.out(`${key} is scaled to 0 replicas\n`);
          else if (workload !== undefined)
            terminal.out(`${key} ${await work(invocation, { context, key, workload })}\n`);
          else if (args.positionals.length > 0)
            invocation.report(
              refused(
                `${key} is not deployed, or runs once: use \`skein compose up\` or \`skein compose run\`.`,
              ),
            );
        }
      });
    return verb === 'restart'
      ? reportingHeldRequests({ client: objects.client, terminal }, objects.namespace, run)
      : run();
  }),
});

const stop = serviceCommand(
  'stop',
  'Stop services, and keep their volumes and settings',
  async (invocation, { context, key, workload }) => {
    if (workload.kind === 'DaemonSet') {
      invocation.report(
        refused(
          `${key} has \`deploy.mode: global\`: to stop it, remove it from the file and deploy.`,
        ),
      );
      return 'keeps running';
    }
    const pod = await stopAndWait(context, key, workload);
    if (pod === undefined && !(await invocation.session()).isPartial()) return 'stopped';
    invocation.report(
      refused(
        pod === undefined
          ? `${key} may still run in the unreachable zone, until that is connected again.`
          : `Pod ${pod.metadata!.name} may still run. It stops when its machine responds: see \`skein why node/${pod.spec!.nodeName}\`.`,
      ),
    );
    return 'is stopping';
  },
);

const start = serviceCommand(
  'start',
  'Start stopped services, and wait until they are ready',
  async ({ session }, { context, workload }) => {
    await startAndWait(await session(), context, workload, { restarts: false });
    return 'started';
  },
);

const restart = serviceCommand(
  'restart',
  'Replace the pods of services, and wait until they are ready',
  async ({ session }, { context, workload }) => {
    await startAndWait(await session(), context, workload, { restarts: true });
    return 'restarted';
  },
);

export const composeLifecycleCommands: readonly Command[] = [restart, stop, start];
