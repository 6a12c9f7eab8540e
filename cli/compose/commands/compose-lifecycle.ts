// `skein compose stop`, `start` and `restart`, as layers over scaling and `skein rollout`.

import {
  selectionFlags,
  changingProject,
  invocationOf,
  podsOf,
  type InProject,
} from '../service-flags.ts';
import { setTimeout as delay } from 'node:timers/promises';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { serviceNameOf } from '../deploy/plan.ts';
import { isStopped, startService, stopService } from '../deploy/stopping.ts';
import type { KubeObject } from '../translate/context.ts';
import { objectName } from '../translate/names.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { refused } from '../../shell/failure.ts';
import { rolloutCommands } from '../../workloads/commands/rollout.ts';

const POLL_INTERVAL_MS = 250;
const SILENT_POLLS = 20;
/** How long after the end of its grace period a pod may still exist. */
const STOP_TIMEOUT_MS = 30_000;

/** Works on the Deployment or DaemonSet of each service. Unless they are named, services without one are skipped. */
async function eachWorkload(
  invocation: InProject,
  keys: readonly string[],
  work: (key: string, workload: KubeObject) => Promise<string>,
): Promise<void> {
  const { args, terminal, objects, project } = invocation;
  const all = (
    await Promise.all(['Deployment', 'DaemonSet'].map((kind) => objects.list(kind)))
  ).flat();
  if (all.length === 0)
    throw refused(
      `Project ${project.model.name} has no service in namespace ${objects.namespace}: run \`skein compose up\`.`,
    );
  for (const key of keys) {
    const workload = all.find((one) => serviceNameOf(one) === objectName(key));
    if (workload?.spec?.['replicas'] === 0 && !isStopped(workload))
      terminal.out(`${key} is scaled to 0 replicas\n`);
    else if (workload !== undefined) terminal.out(`${key} ${await work(key, workload)}\n`);
    else if (args.positionals.length > 0)
      invocation.report(
        refused(
          `${key} is not deployed, or runs once: use \`skein compose up\` or \`skein compose run\`.`,
        ),
      );
  }
}

/** Runs `skein rollout VERB` without its output. */
async function rollout(
  invocation: Invocation,
  verb: string,
  { kind, metadata }: KubeObject,
): Promise<void> {
  const command = rolloutCommands.find(({ name }) => name === `rollout ${verb}`)!;
  const terminal = { ...invocation.terminal, out: () => undefined };
  await command.run(
    invocationOf({ ...invocation, terminal }, command, [`${kind.toLowerCase()}/${metadata.name}`]),
  );
}

const serviceCommand = (
  verb: string,
  summary: string,
  work: (invocation: InProject) => Promise<void>,
): Command => ({
  name: `compose ${verb}`,
  summary,
  usage: '[SERVICE…]',
  flags: selectionFlags,
  asksPeer: true,
  run: changingProject(work),
});

/** Waits until a service has no pod. Returns a pod that has outlasted its grace period, as on a machine that is off. */
async function waitForPods(invocation: InProject, key: string): Promise<Pod | undefined> {
  const { terminal } = invocation;
  for (let polls = 0; ; polls += 1) {
    const [pod] = await podsOf(invocation, key);
    if (pod === undefined) return undefined;
    const { name, deletionGracePeriodSeconds = 0 } = pod.metadata!;
    if (polls * POLL_INTERVAL_MS > deletionGracePeriodSeconds * 1_000 + STOP_TIMEOUT_MS) return pod;
    if (polls === SILENT_POLLS)
      terminal.err(`Waiting for pod ${name} on ${pod.spec!.nodeName} to stop.\n`);
    await delay(POLL_INTERVAL_MS, undefined, { signal: terminal.interrupted });
  }
}

const stop = serviceCommand(
  'stop',
  'Stop services, and keep their volumes and settings',
  (invocation) =>
    eachWorkload(invocation, invocation.keys.toReversed(), async (key, workload) => {
      if (workload.kind === 'DaemonSet') {
        invocation.report(
          refused(
            `${key} has \`deploy.mode: global\`: to stop it, remove it from the file and deploy.`,
          ),
        );
        return 'keeps running';
      }
      await stopService(invocation.objects, workload);
      const pod = await waitForPods(invocation, key);
      if (pod === undefined && !(await invocation.session()).isPartial()) return 'stopped';
      invocation.report(
        refused(
          pod === undefined
            ? `${key} may still run in the unreachable zone, until that is connected again.`
            : `Pod ${pod.metadata!.name} may still run. It stops when its machine responds: see \`skein why node/${pod.spec!.nodeName}\`.`,
        ),
      );
      return 'is stopping';
    }),
);

async function startIfStopped(invocation: InProject, workload: KubeObject): Promise<boolean> {
  if (!isStopped(workload)) return false;
  await startService(invocation.objects, workload);
  return true;
}

const start = serviceCommand(
  'start',
  'Start stopped services, and wait until they are ready',
  (invocation) =>
    eachWorkload(invocation, invocation.keys, async (_key, workload) => {
      await startIfStopped(invocation, workload);
      await rollout(invocation, 'status', workload);
      return 'started';
    }),
);

const restart = serviceCommand(
  'restart',
  'Replace the pods of services, and wait until they are ready',
  (invocation) =>
    eachWorkload(invocation, invocation.keys, async (_key, workload) => {
      if (!(await startIfStopped(invocation, workload)))
        await rollout(invocation, 'restart', workload);
      await rollout(invocation, 'status', workload);
      return 'restarted';
    }),
);

export const composeLifecycleCommands: readonly Command[] = [restart, stop, start];
