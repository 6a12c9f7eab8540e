// What the routes and pods of a Service tell about its failing requests. Pure.

import type { Stored } from '../../../kinds/kinds.ts';
import { isPodReady } from '../../../kinds/pod/pod-status.ts';
import { selectorOfLabels } from '../../../kinds/values/label-selectors.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import type { HttpRoute } from '../../../objects/ingress/http-routes.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { ownerOfPod } from './owners.ts';
import { editRemedy, runRemedy, targetOf } from './remedies.ts';
import { totalOf, type RequestCounts, type Traffic } from './request-counts.ts';
import { shortened, subjectOf, subjectText, type Observations, type Problem } from './symptom.ts';

/** Fewer client errors than these are noise. */
const REFUSALS_LIMIT = 10;

export type Explanation = Pick<Problem, 'why' | 'remedies' | 'log' | 'isUnexplained'>;

/** Whether the proxy made most of these errors. Redirects may be its own too, so they do not count. */
export const isOfProxy = (counts: RequestCounts, errors: number): boolean =>
  totalOf(counts) - counts.redirects - counts.fromPods > errors / 2;

export const routesTo = (
  { namespace, name }: Subject,
  { routes }: Observations,
): readonly HttpRoute[] =>
  routes()
    .hosts.flatMap((host) => host.routes)
    .filter(
      ({ owner, backends }) =>
        owner.namespace === namespace &&
        backends.some((one) => one.namespace === namespace && one.service === name),
    );

/** The pods that get the Service's requests. */
export function readyPodsOf(
  { metadata, spec }: Stored<'Service'>,
  view: ObjectView,
): readonly Stored<'Pod'>[] {
  const selector = selectorOfLabels(spec?.selector);
  return selector === undefined
    ? []
    : view.listSelected('Pod', metadata.namespace, selector).filter(isPodReady);
}

export const workloadsOf = (
  pods: readonly Stored<'Pod'>[],
  view: ObjectView,
): readonly Subject[] => [
  ...new Map(
    pods.flatMap((pod) => ownerOfPod(pod, view) ?? []).map((one) => [targetOf(one), one]),
  ).values(),
];

/** The setting of a route that can make the proxy answer with this status; with any 5xx if there is none. */
export function routeExplanation(
  { owner, settings }: HttpRoute,
  status?: number,
): Explanation | undefined {
  const fits = (...codes: readonly number[]): boolean =>
    status === undefined || codes.includes(status);
  const cause = (why: string, remedy: string): Explanation => ({
    why: `the proxy itself answers with an error: ${subjectText(owner)} ${why}`,
    remedies: [editRemedy(remedy, owner)],
  });
  const {
    clientLimits,
    externalAuth,
    protocol,
    totalSeconds,
    answerSeconds = totalSeconds,
  } = settings;
  if (clientLimits !== undefined && status === undefined)
    return cause(
      'limits the requests of each client, and answers the others with 503',
      'Raise or remove the annotations limit-rps, limit-rpm and limit-connections',
    );
  if (externalAuth !== undefined && fits(500))
    return cause(
      'asks an authentication server, and any response but 2xx, 401 and 403 is an error',
      'Check the host, port and path in the annotation auth-url, and the log of that server',
    );
  if (protocol !== undefined && fits(502, 503))
    return cause(
      `has it speak ${protocol.toUpperCase()} to the pods, and they give no valid response`,
      'Set or remove the annotation backend-protocol, as the pods need it',
    );
  if (answerSeconds !== undefined && fits(504))
    return cause(
      `has a timeout of ${answerSeconds} s, and the pods take longer`,
      'Raise the timeout, in an Ingress by the annotation proxy-read-timeout',
    );
  return undefined;
}

/** Why the proxy answers with a server error, although the Service may have ready pods. */
export function proxyExplanation(
  service: Stored<'Service'>,
  { latest, recent, timeline }: Traffic,
  seen: Observations,
): Explanation {
  const subject = subjectOf('Service', service);
  const routes = routesTo(subject, seen);
  // A pod that answers speaks the route's protocol, at the Service's port.
  const [ofRoute] = routes.flatMap(
    ({ settings: { protocol, ...settings }, ...route }) =>
      routeExplanation({
        ...route,
        settings: { ...settings, ...(latest.fromPods === 0 && protocol && { protocol }) },
      }) ?? [],
  );
  const hasAnswered = [recent, ...timeline].some(({ fromPods }) => fromPods > 0);
  if (ofRoute !== undefined) return { ...ofRoute, isUnexplained: hasAnswered };
  const why = 'the proxy itself answers with an error, because it gets no valid response in time';
  if (hasAnswered)
    return { ...programExplanation(service, '', seen.view), why, isUnexplained: true };
  const protocolText =
    'Set the protocol that the pods speak, such as HTTPS, and a timeout that they can meet';
  return {
    why: `${why}: the pods cannot be reached, are too slow, or speak another protocol`,
    remedies: [
      ...routes.slice(0, 1).map(({ owner }) => editRemedy(protocolText, owner)),
      editRemedy('Check the ports of the Service', subject),
    ],
  };
}

/** Points to the log of a pod that has answered with `what`. The diagnoser may find the cause there. */
export function programExplanation(
  service: Stored<'Service'>,
  what: string,
  view: ObjectView,
): Explanation {
  const pods = readyPodsOf(service, view);
  const [owner, other] = workloadsOf(pods, view);
  const [pod] = pods;
  if (owner === undefined || pod === undefined)
    return { why: `its endpoints answer with ${what}`, remedies: [] };
  const { containers = [], nodeName = '' } = pod.spec ?? {};
  const container = (containers.find(({ ports }) => ports?.length) ?? containers[0])!.name;
  const log = { node: nodeName, uid: pod.metadata.uid, container, previous: false };
  const read = runRemedy(
    'Read its logs',
    owner.namespace,
    'logs',
    targetOf(owner),
    '--since',
    '1h',
  );
  if (other === undefined)
    return {
      why: `the program of ${subjectText(owner)} answers with ${what}`,
      log,
      isUnexplained: true,
      remedies: [read],
    };
  const narrow =
    'Unless both serve the same site, add a label to the selector that only the right pods have';
  return {
    why: `its pods answer with ${what}, and its selector matches those of both ${subjectText(owner)} and ${subjectText(other)}`,
    remedies: [editRemedy(narrow, subjectOf('Service', service)), read],
  };
}

/** Client errors alone are usual, as from a scanner. They count only with a setting that explains them. */
export function refusalExplanation(
  service: Stored<'Service'>,
  { recent }: Traffic,
  seen: Observations,
): Explanation | undefined {
  const { successes, abandoned } = recent;
  const clientErrors = recent.clientErrors - abandoned;
  if (clientErrors < REFUSALS_LIMIT || clientErrors < totalOf(recent) / 4) return undefined;
  if (!isOfProxy(recent, clientErrors)) {
    const isShared = workloadsOf(readyPodsOf(service, seen.view), seen.view).length > 1;
    return isShared && successes > 0 ? programExplanation(service, '4xx', seen.view) : undefined;
  }
  const closed = routesTo(subjectOf('Service', service), seen).find(
    ({ settings }) => settings.sources?.length,
  );
  return closed === undefined || recent.fromPods > 0
    ? undefined
    : {
        why: `the proxy has refused every request: ${subjectText(closed.owner)} admits only clients in ${shortened(closed.settings.sources!.join(', '))}`,
        remedies: [
          editRemedy(
            'If these are your visitors, add the addresses from which the proxy sees them to whitelist-source-range',
            closed.owner,
          ),
        ],
      };
}
