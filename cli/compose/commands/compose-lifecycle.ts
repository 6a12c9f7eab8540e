// `skein compose stop`, `start` and `restart`, as layers over scaling and `skein rollout`.

import { selectionFlags, type InProject, inDeployedProject } from '../service-flags.ts';
import { serviceNameOf } from '../deploy/plan.ts';
import { isStopped } from '../deploy/stopping.ts';
import type { KubeObject } from '../translate/context.ts';
import { objectName } from '../translate/names.ts';
import type { Command } from '../../shell/command.ts';
import { refused } from '../../shell/failure.ts';
import type { ProjectContext } from '../deploy/project-objects.ts';
import { startAndWait, stopAndWait, withWorkloads } from '../service-lifecycle.ts';

interface Service {
  readonly context: ProjectContext;
  readonly key: string;
  readonly workload: KubeObject;
}

/** `work` returns the service's new state. Unless they are named, services without a lasting workload are skipped. */
const serviceCommand = (
  verb: 'stop' | 'start' | 'restart',
  summary: string,
  work: (invocation: InProject, service: Service) => Promise<string>,
): Command => ({
  name: `compose ${verb}`,
  summary,
  usage: '[SERVICE…]',
  flags: selectionFlags,
  asksPeer: true,
  run: inDeployedProject((invocation) => {
    const { args, terminal, objects, project, keys } = invocation;
    const inferredFrom = args.text('project-name') === undefined ? project : undefined;
    return withWorkloads({ objects, terminal }, inferredFrom, async (context, workloads) => {
      for (const key of verb === 'stop' ? keys.toReversed() : keys) {
        // A job has a CronJob for each schedule.
        const [workload, ...further] = workloads.filter(
          (deployed) => serviceNameOf(deployed) === objectName(key),
        );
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
