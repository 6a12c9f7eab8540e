// Symptoms of Services: a selector without pods, no ready pod, a wrong targetPort, and a missing address.

import type { ServicePort } from 'kubernetes-types/core/v1.d.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import { isPodCompleted } from '../../../kinds/pod/pod-completion.ts';
import { isPodActive, isPodReady } from '../../../kinds/pod/pod-status.ts';
import {
  formatSelector,
  matchesLabels,
  selectorOfLabels,
} from '../../../kinds/values/label-selectors.ts';
import type { Labels, Selector } from '../../../kinds/values/label-selectors.ts';
import { spreadOf } from '../../../objects/federation/charter.ts';
import { serviceRecordOf } from '../../../objects/federation/endpoint-reports.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { slicesOfService } from '../../../objects/routing/service-slices.ts';
import { PROGRESS_MS } from './container-symptoms.ts';
import { ownerOfPod, WORKLOADS } from './owners.ts';
import { podProblems, readinessSinceMs } from './pod-symptoms.ts';
import { editRemedy, patchRemedy, targetOf, runRemedy } from './remedies.ts';
import { closestTo } from '../../../values/spelling.ts';
import {
  APPLY_MS,
  createdMs,
  lastWarning,
  MINUTE_MS,
  NEVER,
  subjectOf,
  subjectText,
} from './symptom.ts';
import type { Observations, Problem } from './symptom.ts';
import { routesTo } from './traffic-explanations.ts';

/** The alert delay for a Service that used to work. */
const LOST_AFTER_MS = MINUTE_MS;
const MISCONFIGURED_AFTER_MS = 2 * MINUTE_MS;
/** A pod without a readiness probe is ready before its program listens. */
const LISTEN_MS = 30_000;

type Service = Stored<'Service'>;
type Pod = Stored<'Pod'>;

export interface Template {
  readonly owner: Subject;
  readonly labels: Labels;
  readonly isScaledToZero: boolean;
}

export function templatesIn(view: ObjectView, namespace: string): readonly Template[] {
  return [...WORKLOADS, 'Job' as const, 'CronJob' as const].flatMap((kind) =>
    view.list(kind, namespace).flatMap((object: KubernetesObject): readonly Template[] => {
      if (kind === 'ReplicaSet' && controllerOf(object) !== undefined) return [];
      const spec =
        kind === 'CronJob'
          ? (object as Stored<'CronJob'>).spec?.jobTemplate.spec
          : (object as Stored<'Deployment'>).spec;
      const labels = spec?.template?.metadata?.labels ?? {};
      const isScaledToZero = spec !== undefined && 'replicas' in spec && spec.replicas === 0;
      return [{ owner: subjectOf(kind, object), labels, isScaledToZero }];
    }),
  );
}

const labelsText = (labels: Labels): string => formatSelector(selectorOfLabels(labels) ?? []);

const sortedLetters = (text: string): string => text.split('').sort().join('');

/** A typing error keeps most letters of a value: `wbe` may mean `web`, but `web` does not mean `db`. */
const hasSimilarValues = (selector: Labels, labels: Labels): boolean =>
  Object.entries(selector).every(
    ([key, value]) =>
      !Object.hasOwn(labels, key) ||
      closestTo(sortedLetters(value), [labels[key]!], sortedLetters) !== undefined,
  );

function selectorProblem(
  service: Service,
  selector: Selector,
  view: ObjectView,
): readonly Problem[] {
  const subject = subjectOf('Service', service);
  const templates = templatesIn(view, subject.namespace);
  const matching = templates.filter(({ labels }) => matchesLabels(selector, labels));
  const title = `${subjectText(subject)} has no ready endpoints`;
  const base = { rule: 'service-down', title, afterMs: NEVER };
  if (matching.length > 0) {
    const idle = matching.every(({ isScaledToZero }) => isScaledToZero)
      ? matching[0]!.owner
      : undefined;
    // The workloads report why they have no pods. A Service of Jobs has none most of the time.
    if (idle === undefined) {
      const causes = matching.map(({ owner }) => owner).filter(({ kind }) => !kind.endsWith('Job'));
      return causes.length === 0
        ? []
        : [
            {
              ...base,
              impact: 'outage',
              why: 'it has no pods',
              remedies: [],
              causes,
              normalUntilMs: NEVER,
            },
          ];
    }
    const scale = ['scale', targetOf(idle), '--replicas=1'];
    const remedies = [
      patchRemedy('Start a replica', 'Scale to 1', idle, { spec: { replicas: 1 } }, scale),
    ];
    return [
      {
        ...base,
        rule: 'scaled-to-zero',
        impact: 'note',
        why: `${subjectText(idle)} is scaled to 0`,
        remedies,
      },
    ];
  }
  const wanted = service.spec?.selector ?? {};
  const meant =
    closestTo(
      labelsText(wanted),
      templates.filter(({ labels }) => hasSimilarValues(wanted, labels)),
      ({ labels }) =>
        labelsText(
          Object.fromEntries(
            Object.entries(labels).filter(
              ([key]) => Object.hasOwn(wanted, key) || Object.keys(labels).length === 1,
            ),
          ),
        ),
    ) ?? templates.find(({ owner }) => owner.name === subject.name);
  // An operator's Service may be empty on purpose, such as one for read replicas.
  const isManaged = controllerOf(service) !== undefined;
  const value = meant && stableLabels(meant.labels, wanted);
  return [
    {
      rule: 'selector-mismatch',
      impact: isManaged ? 'note' : meant === undefined ? 'degraded' : 'outage',
      severity: meant === undefined ? 'warning' : 'critical',
      title: `${subjectText(subject)} selects no pod`,
      why: `no pod has the labels ${formatSelector(selector)}${meant === undefined ? ', and no workload would create one: it may have been deleted' : `; the pods of ${subjectText(meant.owner)} have ${labelsText(value!)}`}`,
      remedies: [
        ...(meant === undefined
          ? []
          : [
              patchRemedy(`Select the pods of ${meant.owner.name}`, 'Correct selector', subject, [
                { op: 'replace', path: '/spec/selector', value },
              ]),
            ]),
        editRemedy(
          meant === undefined
            ? 'Deploy its workload again, or correct the selector'
            : 'Correct the selector',
          subject,
        ),
      ],
      normalUntilMs: createdMs(service) + APPLY_MS,
      afterMs: isManaged ? NEVER : MISCONFIGURED_AFTER_MS,
    },
  ];
}

/** The labels of a template for the keys of the selector, if it has them all. Other labels may change with a release. */
function stableLabels(labels: Labels, selector: Labels): Labels {
  const keys = Object.keys(selector);
  return keys.every((key) => Object.hasOwn(labels, key))
    ? Object.fromEntries(keys.map((key) => [key, labels[key]!]))
    : labels;
}

function unreadyProblem(service: Service, pods: readonly Pod[], seen: Observations): Problem {
  const subject = subjectOf('Service', service);
  const owners = new Map(
    pods.flatMap((pod) => ownerOfPod(pod, seen.view) ?? []).map((one) => [targetOf(one), one]),
  );
  const sinceMs = Math.max(...pods.map(readinessSinceMs));
  // Pods that have never been ready, and in which nothing has failed, are starting.
  const wasReady = pods.some((pod) => readinessSinceMs(pod) > createdMs(pod) + LISTEN_MS);
  const isFailing = podProblems(subject, pods[0]!, seen).some(
    ({ rule, causes = [] }) =>
      causes.some(({ kind }) => kind === 'Node') ||
      !['too-few-pods', 'probe-failing', 'no-room'].includes(rule),
  );
  const isLoss = wasReady || (isFailing && sinceMs - createdMs(service) > LOST_AFTER_MS);
  // A workload whose pod has completed has no symptom, but visitors expect it to run.
  const isPublished =
    (service.spec?.type ?? 'ClusterIP') !== 'ClusterIP' || routesTo(subject, seen).length > 0;
  const ended = pods.every(isPodCompleted) &&
    isPublished && {
      why: `pod ${pods[0]!.metadata.name} has exited with code 0, and is not started again`,
      remedies: [...owners.values()].map((owner) =>
        runRemedy('Start it again', owner.namespace, 'rollout', 'restart', targetOf(owner)),
      ),
      workloads: [...owners.values()],
      normalUntilMs: sinceMs + APPLY_MS,
    };
  return {
    rule: 'service-down',
    impact: 'outage',
    severity: 'critical',
    title: `${subjectText(subject)} has no ready endpoints`,
    why:
      pods.length === 1 ? 'its only pod is not ready' : `none of its ${pods.length} pods is ready`,
    remedies: [],
    causes: [...owners.values()],
    sinceMs,
    // The workloads say when waiting has stopped being normal.
    normalUntilMs: NEVER,
    afterMs: isLoss ? LOST_AFTER_MS : PROGRESS_MS,
    ...ended,
  };
}

const declaredPorts = ({ spec }: Pod) =>
  lastingContainers(spec).flatMap(({ ports = [] }) =>
    ports.filter(({ protocol = 'TCP' }) => protocol === 'TCP'),
  );

/** Checks the ports of the pod that has been ready longest. */
function portProblems(
  service: Service,
  pods: readonly Pod[],
  { view, refuses }: Observations,
): readonly Problem[] {
  // Clients of a headless Service choose their ports themselves.
  if (service.spec?.clusterIP === 'None') return [];
  const subject = subjectOf('Service', service);
  const pod = pods.reduce((oldest, one) =>
    readinessSinceMs(one) < readinessSinceMs(oldest) ? one : oldest,
  );
  const owner = ownerOfPod(pod, view);
  const declared = declaredPorts(pod);
  const ports = (service.spec?.ports ?? [])
    .map((port, index) => ({ ...port, index }))
    .filter(({ protocol = 'TCP' }) => protocol === 'TCP');
  const isWrong = ({ port, targetPort = port }: ServicePort): boolean => {
    if (typeof targetPort === 'number') return refuses(pod, targetPort) === true;
    const named = declared.find(({ name }) => name === targetPort);
    if (named !== undefined) return refuses(pod, named.containerPort) === true;
    return !pods.some((one) => declaredPorts(one).some(({ name }) => name === targetPort));
  };
  const wrong = ports.filter(isWrong);
  const used = new Set(ports.flatMap(({ targetPort, port }) => [targetPort ?? port]));
  const open =
    wrong.length === 0
      ? undefined
      : declared.find(
          ({ name = '', containerPort }) =>
            !used.has(containerPort) && !used.has(name) && refuses(pod, containerPort) === false,
        )?.containerPort;
  const isTotal = wrong.length === ports.length;
  return wrong.slice(0, 1).map(({ port, targetPort = port, index }): Problem => {
    const isUnknownName =
      typeof targetPort === 'string' && !declared.some(({ name }) => name === targetPort);
    const fault = isUnknownName
      ? `pod ${pod.metadata.name} has no port named ${targetPort}`
      : `pod ${pod.metadata.name} refuses connections at port ${targetPort}`;
    const guess = isUnknownName
      ? ''
      : ': its program uses another port, or listens only on 127.0.0.1';
    const patch = [{ op: 'add', path: `/spec/ports/${index}/targetPort`, value: open }];
    return {
      rule: 'wrong-port',
      // Charts often list a port for a feature that is off.
      impact: isTotal ? 'outage' : open === undefined ? 'note' : 'degraded',
      severity: isTotal ? 'critical' : 'warning',
      title: `${subjectText(subject)} leads to a closed port`,
      why: `port ${port} has the targetPort ${targetPort}, but ${fault}${open === undefined ? guess : `; it ${isUnknownName ? 'listens' : 'accepts them'} at port ${open}`}`,
      remedies: [
        ...(open === undefined
          ? []
          : [patchRemedy(`Set the targetPort to ${open}`, `Use port ${open}`, subject, patch)]),
        editRemedy('Set the targetPort to the port at which the program listens', subject),
        ...(open === undefined && !isUnknownName && owner
          ? [editRemedy('Make the program listen at that port, on all addresses', owner)]
          : []),
      ],
      workloads: owner === undefined ? [] : [owner],
      normalUntilMs: readinessSinceMs(pod) + (open === undefined ? LISTEN_MS : APPLY_MS),
      afterMs: isTotal
        ? open === undefined
          ? PROGRESS_MS
          : MISCONFIGURED_AFTER_MS
        : open === undefined
          ? NEVER
          : PROGRESS_MS,
    };
  });
}

function addressProblem(service: Service, view: ObjectView): readonly Problem[] {
  const { spec, status } = service;
  if (spec?.type !== 'LoadBalancer' || (status?.loadBalancer?.ingress ?? []).length > 0) return [];
  const subject = subjectOf('Service', service);
  const foreign =
    spec.loadBalancerClass &&
    `no controller serves its loadBalancerClass ${spec.loadBalancerClass}`;
  return [
    {
      rule: 'no-address',
      impact: 'degraded',
      title: `${subjectText(subject)} has no external address`,
      why: lastWarning(view, service)?.message ?? foreign ?? 'no machine serves its ports',
      remedies: [editRemedy('Change its ports, its address or its type', subject)],
      normalUntilMs: createdMs(service) + 30_000,
      afterMs: PROGRESS_MS,
    },
  ];
}

function isServedElsewhere(
  { records, outages }: Observations,
  { namespace, name }: Subject,
): boolean {
  const spread = spreadOf(records, namespace);
  return (spread?.among ?? []).some(
    (zone) =>
      zone !== spread?.self &&
      serviceRecordOf(records, zone, namespace, name).ready > 0 &&
      !outages().some((one) => one.zone === zone),
  );
}

export function serviceProblems(service: Service, seen: Observations): readonly Problem[] {
  const { view } = seen;
  const subject = subjectOf('Service', service);
  const selector = selectorOfLabels(service.spec?.selector);
  if (
    selector === undefined ||
    service.spec?.type === 'ExternalName' ||
    service.metadata.deletionTimestamp !== undefined
  )
    return [];
  const pods = view.listSelected('Pod', subject.namespace, selector).filter(isPodActive);
  const ready = pods.filter(isPodReady);
  if (ready.length > 0)
    return [...portProblems(service, ready, seen), ...addressProblem(service, view)];
  // Such a Service only gives a name to pods that have done their work.
  if (pods.length > 0 && pods.every(isPodCompleted) && !service.spec?.ports?.length) return [];
  // With publishNotReadyAddresses, unready pods are endpoints too.
  const isServed = slicesOfService(view, subject.namespace, subject.name).some(({ endpoints }) =>
    endpoints.some(({ conditions }) => conditions?.ready !== false),
  );
  if (isServed || isServedElsewhere(seen, subject)) return [];
  return pods.length === 0
    ? selectorProblem(service, selector, view)
    : [unreadyProblem(service, pods, seen)];
}
