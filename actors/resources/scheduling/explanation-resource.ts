// The API resource behind `skein why`: explains a placement or a pending pod, from this peer's replica.

import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { runtimeHandlerOf } from '../../objects/containers/runtime-handler.ts';
import { explainRemoteJob } from '../../zone/federation/jobs/job-explanation.ts';
import { explainJob } from '../../zone/scheduling/batch/job-explanation.ts';
import { isPending, pendingPod, type PendingPod } from '../../zone/scheduling/demand.ts';
import { explainPod, type Explanation } from '../../zone/scheduling/explanation.ts';
import {
  clusterSnapshot,
  type SnapshotDependencies,
} from '../../zone/scheduling/cluster-snapshot.ts';
import { explainZoneConnection } from '../routing/zone-connection-explanation.ts';
import {
  explainDeployment,
  type DeploymentExplanation,
  type ExplanationDependencies,
} from './deployment-explanation.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';
import { jobOf } from '../../kinds/batch/batch-options.ts';
import { podOfWorkload } from '../routing/connection-explanation.ts';

/** Undefined when there is no such object. */
type Explained =
  | { readonly uids: readonly string[]; readonly explanation: Explanation }
  | undefined;

type Explainer = (
  deps: ExplanationDependencies,
  namespace: string,
  name: string,
  may: ExtraRequest['may'],
) => Explained | Promise<Explained>;

/** What can be explained, by the plural of its kind. */
const EXPLAINERS: Readonly<Record<string, Explainer>> = {
  pods: explainPodNamed,
  jobs: explainJobNamed,
  deployments: explainDeployment,
};

/** The maximum number of Events in a response; the newest are kept. */
const EVENTS_LIMIT = 50;

const explanationObject = (
  namespace: string,
  name: string,
  status: DeploymentExplanation & { readonly events: ReturnType<typeof eventsAbout> },
) => ({ kind: 'Explanation', apiVersion, metadata: { name, namespace }, status });

export type ExplanationObject = BuiltBy<typeof explanationObject>;

/** The name of an explanation is `pods.NAME`. */
export const explanations = (deps: ExplanationDependencies): ExtraResource => ({
  plural: 'explanations',
  singular: 'explanation',
  kind: 'Explanation',
  description:
    'Why a pod, Job or Deployment is or is not scheduled. The name is `pods.NAME`, `jobs.NAME` or ' +
    '`deployments.NAME`. With the query parameters `from` and `port`, it explains whether network ' +
    'policies allow a connection to the pod.',
  namespaced: true,
  verbs: ['get'],
  handler: async ({ namespace, name, may, query }) => {
    const dot = name.indexOf('.');
    const plural = name.slice(0, Math.max(0, dot));
    if (!Object.hasOwn(EXPLAINERS, plural)) {
      const kinds = Object.keys(EXPLAINERS).join(', ');
      return refuse('invalid', `${name} is not KIND.NAME with one of these kinds: ${kinds}`);
    }
    const from = query.get('from');
    if (from !== null) {
      const target = name.slice(dot + 1);
      const podName =
        plural === 'pods'
          ? target
          : podOfWorkload(deps.objects.view, namespace, target)?.metadata.name;
      if (podName === undefined)
        return refuse(
          'invalid',
          `${name} has no running pod in this zone: name a pod, as pod/NAME`,
        );
      const pod = { namespace, name: podName };
      const asked = { from, port: query.get('port') };
      const explained = await explainZoneConnection(deps, pod, asked, may);
      if ('code' in explained) return refuse(explained.code, explained.why);
      const status = { summary: explained.text, nodes: [], events: [] };
      return reply(explanationObject(namespace, name, status));
    }
    const found = await EXPLAINERS[plural]!(deps, namespace, name.slice(dot + 1), may);
    if (found === undefined) {
      return refuse('not-found', `${plural} "${name.slice(dot + 1)}" not found`);
    }
    const events = eventsAbout(deps.objects.view, namespace, found.uids);
    return reply(explanationObject(namespace, name, { ...found.explanation, events }));
  },
});

const pendingIn =
  (view: ObjectView) =>
  (pod: Stored<'Pod'>): PendingPod =>
    pendingPod(pod, runtimeHandlerOf(pod, view));

function explainPodNamed(deps: SnapshotDependencies, namespace: string, name: string): Explained {
  const { view } = deps.objects;
  const pod = view.get('Pod', namespace, name);
  if (pod === undefined) return undefined;
  const explanation = explainPod(clusterSnapshot(deps), pendingIn(view)(pod));
  return { uids: [pod.metadata.uid], explanation };
}

/** Includes the Events of its pending pods, which show when scheduling last failed. */
function explainJobNamed(
  deps: ExplanationDependencies,
  namespace: string,
  name: string,
  may: ExtraRequest['may'],
): Explained {
  const { view } = deps.objects;
  const job = view.get('Job', namespace, name);
  if (job === undefined) return undefined;
  const summary = explainRemoteJob(deps.store.view, job);
  if (summary !== undefined)
    return { uids: [job.metadata.uid], explanation: { summary, nodes: [] } };
  const jobs = { group: 'batch', resource: 'jobs', subresource: '', name: '', verb: 'list' };
  const query = {
    view: clusterSnapshot(deps),
    pods: [
      ...view.podsMarked('job'),
      ...[...view.podsMarked('unplaced')].filter((pod) => jobOf(pod) === undefined),
    ],
    pendingPod: pendingIn(view),
    maySee: (other: string) => may({ ...jobs, namespace: other }),
  };
  const uid = job.metadata.uid;
  const waiting = view.listOwnedBy('Pod', uid).filter(isPending);
  const uids = [uid, ...waiting.map(({ metadata }) => metadata.uid)];
  return { uids, explanation: explainJob(query, job) };
}

const lastTime = ({ series, lastTimestamp, eventTime, metadata }: Stored<'Event'>): string =>
  series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? '';

interface ExplainedEvent {
  readonly time: string;
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly count: number;
}

/** The Events about the objects, oldest first. A message that several pods share appears once. */
function eventsAbout(
  view: ObjectView,
  namespace: string,
  uids: readonly string[],
): readonly ExplainedEvent[] {
  const events = uids
    .flatMap((uid) => view.eventsAbout(uid))
    .filter(({ metadata }) => metadata.namespace === namespace)
    .sort((a, b) => (lastTime(a) < lastTime(b) ? -1 : 1));
  const explained = new Map<string, ExplainedEvent>();
  for (const event of events) {
    const { type, reason, message, series } = event;
    const text = JSON.stringify([type, reason, message]);
    const count = (explained.get(text)?.count ?? 0) + (series?.count ?? event.count ?? 1);
    explained.delete(text);
    explained.set(text, { time: lastTime(event), type, reason, message, count } as ExplainedEvent);
  }
  return [...explained.values()].slice(-EVENTS_LIMIT);
}
