// A Job, its controller and the pods that a test ends by hand, over a store in memory. No time passes by itself.

import type { Job, JobSpec } from 'kubernetes-types/batch/v1.d.ts';
import type { Pod, PodStatus } from 'kubernetes-types/core/v1.d.ts';
import { prepareCreate } from '../../../../../actors/kinds/write-preparation.ts';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { timestamp } from '../../../../../actors/kinds/meta/meta.ts';
import { isPodActive } from '../../../../../actors/kinds/pod/pod-status.ts';
import type { ObjectWrite } from '../../../../../actors/objects/objects.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import type { ObjectStore } from '../../../../../actors/objects/store/object-store.ts';
import type { Moment, Note } from '../../../../../actors/zone/duties/controller.ts';
import { validPlan } from '../../../../../actors/zone/duties/plan-rules.ts';
import { jobController } from '../../../../../actors/zone/replication/job/job-controller.ts';
import { createSeededRandom } from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';

export interface JobWorld {
  readonly objects: ObjectStore;
  readonly job: () => Stored<'Job'>;
  /** What the Job's status says, without times. */
  readonly status: () => object;
  /** `TYPE REASON` of each condition that holds. */
  readonly conditions: () => readonly string[];
  readonly pods: () => readonly Stored<'Pod'>[];
  readonly active: () => readonly Stored<'Pod'>[];
  /** Lets the controller decide until it has nothing to do now. */
  readonly settle: () => Promise<void>;
  /** Lets the controller decide and write once; false when it had nothing to do. */
  readonly step: () => Promise<boolean>;
  /** Lets time pass, then settles. */
  readonly pass: (seconds: number) => Promise<void>;
  /** When the controller wants to reconcile again, in seconds from now. */
  readonly rechecksIn: () => number | undefined;
  readonly change: (edit: (job: Job) => Job) => Promise<void>;
  readonly changePod: (pod: Pod, edit: (pod: Pod) => Pod) => Promise<void>;
  /** The pod ends on its node with this exit code, and the controller settles. */
  readonly end: (pod: Pod, exitCode: number, status?: PodStatus) => Promise<void>;
  /** The nodes finish the pods that are being deleted. */
  readonly sweep: () => Promise<void>;
  /** `REASON MESSAGE` of each Event so far. */
  readonly events: readonly string[];
}

export const NOW_MS = Date.UTC(2026, 0, 1);

/** Pods are bound to a node as soon as they are there. */
export async function createJobWorld(spec: Partial<JobSpec> = {}): Promise<JobWorld> {
  const objects = createObjects(createMemoryStore());
  const random = createSeededRandom(1);
  const events: string[] = [];
  let nowMs = NOW_MS;
  let dueMs = Infinity;

  const write = async (...writes: readonly ObjectWrite[]): Promise<void> => {
    const result = await objects.write(writes);
    if (!result.ok) throw result.error;
  };
  const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'x' }] } };
  const given = {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { name: 'sum', namespace: 'default' },
    spec: { template, ...spec },
  };
  const prepared = prepareCreate('Job', given, { nowMs, uid: 'job-1' });
  if (!prepared.ok) throw new Error(prepared.message);
  await write({ type: 'create', kind: 'Job', object: prepared.object });

  const job = () => objects.view.get('Job', 'default', 'sum')!;
  const pods = () => objects.view.list('Pod');
  const bindAll = async (): Promise<void> => {
    for (const pod of pods()) {
      if (pod.spec?.nodeName !== undefined) continue;
      const bound = { ...pod, spec: { ...pod.spec!, nodeName: 'n1' } };
      await write({ type: 'update', kind: 'Pod', object: bound });
    }
  };
  const reconcile = async (key: string): Promise<boolean> => {
    const moment: Moment = { nowMs, random };
    const plan = validPlan(jobController.reconcile(objects.view, key, moment), objects.view, nowMs);
    if (plan.requeueAfterMs !== undefined) dueMs = Math.min(dueMs, nowMs + plan.requeueAfterMs);
    events.push(...(plan.notes ?? []).map(({ reason, message }: Note) => `${reason} ${message}`));
    if (plan.writes.length === 0) return false;
    await write(...plan.writes);
    return true;
  };
  const step = async (): Promise<boolean> => {
    dueMs = Infinity;
    for (const key of jobController.allKeys(objects.view)) {
      if (await reconcile(key)) return true;
    }
    return false;
  };
  const settle = async (): Promise<void> => {
    for (let round = 0; round < 200; round++) {
      if (!(await step())) return;
      await bindAll();
    }
    throw new Error('the controller does not come to rest');
  };
  const changePod: JobWorld['changePod'] = async ({ metadata }, edit) => {
    const pod = objects.view.get('Pod', 'default', metadata?.name ?? '')!;
    await write({ type: 'update', kind: 'Pod', object: edit(pod) });
    await settle();
  };
  await settle();
  return {
    objects,
    events,
    job,
    pods,
    active: () => pods().filter(isPodActive),
    status: () => {
      const { conditions: _1, startTime: _2, completionTime: _3, ...counts } = job().status ?? {};
      return counts;
    },
    conditions: () =>
      (job().status?.conditions ?? [])
        .filter(({ status }) => status === 'True')
        .map(({ type, reason }) => `${type} ${reason}`),
    settle,
    step,
    pass: async (seconds) => {
      nowMs += seconds * 1_000;
      await settle();
    },
    rechecksIn: () => (dueMs === Infinity ? undefined : (dueMs - nowMs) / 1_000),
    change: async (edit) => {
      await write({ type: 'update', kind: 'Job', object: edit(job()) });
      await settle();
    },
    changePod,
    end: (pod, exitCode, status = {}) =>
      changePod(pod, (old) => {
        const terminated = { exitCode, finishedAt: timestamp(nowMs) };
        const container = { name: 'main', image: 'x', imageID: '', ready: false, restartCount: 0 };
        const containerStatuses = [{ ...container, state: { terminated } }];
        const phase = exitCode === 0 ? 'Succeeded' : 'Failed';
        return { ...old, status: { ...old.status, phase, containerStatuses, ...status } };
      }),
    sweep: async () => {
      for (const object of pods()) {
        const { deletionTimestamp, finalizers = [] } = object.metadata ?? {};
        if (deletionTimestamp !== undefined && finalizers.length === 0) {
          await write({ type: 'delete', kind: 'Pod', object });
        }
      }
      await settle();
    },
  };
}

/** As a user deletes it: its node is to end it. */
export const deleted = (pod: Pod): Pod => ({
  ...pod,
  metadata: {
    ...pod.metadata,
    deletionTimestamp: timestamp(NOW_MS),
    deletionGracePeriodSeconds: 30,
  },
});
