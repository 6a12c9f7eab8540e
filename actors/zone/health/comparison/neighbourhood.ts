// The objects that a failing workload uses, directly or through others, and how far each is from it. Pure.

import type { PodSpec, PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import {
  matchesLabels,
  selectorOf,
  selectorOfLabels,
} from '../../../kinds/values/label-selectors.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { idOf } from '../alert.ts';
import { mountedFiles } from '../spec-causes.ts';
import { variablesOf } from '../symptoms/dependencies.ts';
import { isWorkload, podsOf } from '../symptoms/owners.ts';
import { templatesIn } from '../symptoms/service-symptoms.ts';
import { subjectOf, type Observations } from '../symptoms/symptom.ts';
import { routesTo } from '../symptoms/traffic-explanations.ts';
import { isRoute } from './route-changes.ts';
import { ingressBackendsOf } from '../symptoms/route-symptoms.ts';

const DISTANCE_LIMIT = 3;
const WORKLOADS_LIMIT = 12;
const PODS_LIMIT = 100;
/** Of the settings and files of one pod. */
const TEXT_LIMIT = 131_072;
/** For an object that nothing links to the fault. */
export const UNRELATED = 6;

type Pod = Stored<'Pod'>;

export interface Neighbour extends Subject {
  readonly distance: number;
  readonly pods: readonly Pod[];
}

export interface Neighbourhood {
  /** The nearest first. */
  readonly workloads: readonly Neighbour[];
  readonly namespaces: readonly string[];
  /** Also for an object that was deleted, as long as something names it. */
  readonly distanceOf: (subject: Subject) => number;
  /** The workloads that use this ConfigMap, Secret or claim, the nearest first. */
  readonly usersOf: (subject: Subject) => readonly Neighbour[];
}

export const closenessOf = (distance: number): number =>
  distance >= UNRELATED ? 0.25 : 0.88 ** distance;

export function templateOf(
  { kind, namespace, name }: Subject,
  view: ObjectView,
): PodTemplateSpec | undefined {
  if (kind === 'Pod') return view.get(kind, namespace, name);
  if (kind === 'CronJob') return view.get(kind, namespace, name)?.spec?.jobTemplate.spec?.template;
  return isWorkload(kind) || kind === 'Job'
    ? view.get(kind, namespace, name)?.spec?.template
    : undefined;
}

export function activePodsOf({ kind, namespace, name }: Subject, view: ObjectView): readonly Pod[] {
  const object = view.get(kind as 'Pod', namespace, name);
  const pods = object === undefined ? [] : kind === 'Pod' ? [object] : podsOf(kind, object, view);
  return pods.filter(isPodActive).slice(0, PODS_LIMIT);
}

const containersOf = (spec: PodSpec | undefined): PodSpec['containers'] => [
  ...(spec?.initContainers ?? []),
  ...(spec?.containers ?? []),
];

/** The objects that the pod's spec refers to. */
export function inputsOf(namespace: string, spec: PodSpec | undefined): readonly Subject[] {
  const named = (kind: string, name: string | undefined): readonly Subject[] =>
    name === undefined ? [] : [{ kind, namespace, name }];
  const volumes = spec?.volumes ?? [];
  return [
    ...containersOf(spec).flatMap(({ env = [], envFrom = [] }) => [
      ...env.flatMap(({ valueFrom }) => [
        ...named('Secret', valueFrom?.secretKeyRef?.name),
        ...named('ConfigMap', valueFrom?.configMapKeyRef?.name),
      ]),
      ...envFrom.flatMap(({ secretRef, configMapRef }) => [
        ...named('Secret', secretRef?.name),
        ...named('ConfigMap', configMapRef?.name),
      ]),
    ]),
    ...volumes.flatMap(({ secret, configMap, persistentVolumeClaim, projected }) => [
      ...named('Secret', secret?.secretName),
      ...named('ConfigMap', configMap?.name),
      ...named('PersistentVolumeClaim', persistentVolumeClaim?.claimName),
      ...(projected?.sources ?? []).flatMap((source) => [
        ...named('Secret', source.secret?.name),
        ...named('ConfigMap', source.configMap?.name),
      ]),
    ]),
    ...(spec?.imagePullSecrets ?? []).flatMap(({ name }) => named('Secret', name)),
    ...named('ServiceAccount', spec?.serviceAccountName),
  ];
}

/** Each word of the pod's variables, commands and mounted files that could be the host name of a Service. */
export function namedServices(
  owner: Subject,
  spec: PodSpec | undefined,
  view: ObjectView,
): readonly Subject[] {
  const { namespace } = owner;
  const pod = { metadata: { namespace }, spec } as Pod;
  const texts = [
    ...variablesOf(pod, view).map(({ value }) => value),
    ...containersOf(spec).flatMap(({ name: container, command = [], args = [] }) => [
      ...command,
      ...args,
      ...mountedFiles({ owner, pod, container, lines: [] }, view).flatMap(({ files }) => [
        ...files.values(),
      ]),
    ]),
  ];
  const words = new Set(
    texts
      .join(' ')
      .slice(0, TEXT_LIMIT)
      .match(/[a-z][a-z\d.-]*/g),
  );
  return [...words].flatMap((word): readonly Subject[] => {
    const [name = '', other, rest] = word.split('.');
    if (other === undefined) return [{ kind: 'Service', namespace, name }];
    // SERVICE.NAMESPACE, or POD.SERVICE of a StatefulSet.
    const isQualified = (rest ?? 'svc') === 'svc' && view.get('Namespace', '', other) !== undefined;
    return [
      {
        kind: 'Service',
        namespace: isQualified ? other : namespace,
        name: isQualified ? name : other,
      },
    ];
  });
}

/** `mayEnter` says which other namespaces may be looked at. */
export function neighbourhoodOf(
  starts: readonly Subject[],
  seen: Observations,
  mayEnter: (namespace: string) => boolean,
): Neighbourhood {
  const { view } = seen;
  const distances = new Map<string, number>();
  const users = new Map<string, readonly Neighbour[]>();
  const workloads: Neighbour[] = [];
  const namespaces = new Set(starts.map(({ namespace }) => namespace).filter(Boolean));
  /** The subjects to visit, by their distance. */
  const levels: Subject[][] = [[...starts]];
  const reach = (subjects: readonly Subject[], distance: number): void => {
    for (const subject of subjects) (levels[distance] ??= []).push(subject);
  };

  function visitService(subject: Subject, distance: number): void {
    const { namespace, name } = subject;
    const service = view.get('Service', namespace, name);
    if (service === undefined) return;
    namespaces.add(namespace);
    const selector = selectorOfLabels(service.spec?.selector);
    const selected = templatesIn(view, namespace).filter(({ labels }) =>
      matchesLabels(selector, labels),
    );
    // A selector may have been changed, and a workload deleted.
    const namesakes = ['Deployment', 'StatefulSet'].map((kind) => ({ kind, namespace, name }));
    reach(selected.length > 0 ? selected.map(({ owner }) => owner) : namesakes, distance);
    if (distance === 0)
      reach(
        routesTo(subject, seen).map(({ owner }) => owner),
        distance,
      );
  }

  function visitWorkload(
    subject: Subject,
    { metadata, spec }: PodTemplateSpec,
    distance: number,
  ): void {
    const { kind, namespace, name } = subject;
    const workload = { kind, namespace, name, distance, pods: activePodsOf(subject, view) };
    workloads.push(workload);
    const inputs = [spec, workload.pods[0]?.spec].flatMap((one) => inputsOf(namespace, one));
    for (const id of new Set(inputs.map(idOf))) users.set(id, [...(users.get(id) ?? []), workload]);
    const policies = view
      .list('NetworkPolicy', namespace)
      .filter((policy) =>
        matchesLabels(selectorOf(policy.spec?.podSelector) ?? [], metadata?.labels),
      );
    const autoscalers = view
      .list('HorizontalPodAutoscaler', namespace)
      .filter((one) => one.spec?.scaleTargetRef.name === name);
    // Its Service may have been deleted.
    const namesake = { kind: 'Service', namespace, name };
    reach(
      [
        ...inputs,
        ...(view.get('Service', namespace, name) === undefined ? [namesake] : []),
        ...policies.map((one) => subjectOf('NetworkPolicy', one)),
        ...autoscalers.map((one) => subjectOf('HorizontalPodAutoscaler', one)),
        ...view
          .listSelecting('Service', namespace, metadata?.labels)
          .map((one) => subjectOf('Service', one)),
      ],
      distance,
    );
    for (const pod of workload.pods) distances.set(idOf(subjectOf('Pod', pod)), distance);
    const nodes = workload.pods.map((pod) => ({
      kind: 'Node',
      namespace: '',
      name: pod.spec?.nodeName ?? '',
    }));
    const used = namedServices(subject, spec, view).filter(
      (one) => one.namespace === namespace || mayEnter(one.namespace),
    );
    reach([...nodes, ...used], distance + 1);
  }

  function visitRoute({ kind, namespace, name }: Subject, distance: number): void {
    const backends = seen
      .routes()
      .hosts.flatMap(({ routes }) => routes)
      .filter(
        ({ owner }) => owner.kind === kind && owner.namespace === namespace && owner.name === name,
      )
      .flatMap((route) => route.backends.filter((backend) => backend.namespace === namespace));
    // The route table lacks a backend whose Service or port is gone.
    const ingress = kind === 'Ingress' ? view.get(kind, namespace, name) : undefined;
    const names = [
      ...backends.map(({ service }) => service),
      ...(ingress === undefined
        ? []
        : ingressBackendsOf(ingress).map(({ service }) => service.name)),
    ];
    reach(
      names.map((service) => ({ kind: 'Service', namespace, name: service })),
      distance + 1,
    );
  }

  for (let distance = 0; distance <= DISTANCE_LIMIT; distance++) {
    for (const subject of levels[distance] ?? []) {
      if (distances.has(idOf(subject))) continue;
      distances.set(idOf(subject), distance);
      const template = templateOf(subject, view);
      if (subject.kind === 'Service') visitService(subject, distance);
      else if (isRoute(subject.kind) && starts.includes(subject)) visitRoute(subject, distance);
      else if (template !== undefined && workloads.length < WORKLOADS_LIMIT)
        visitWorkload(subject, template, distance);
    }
  }
  return {
    workloads,
    namespaces: [...namespaces],
    distanceOf: (subject) => distances.get(idOf(subject)) ?? UNRELATED,
    usersOf: (subject) => users.get(idOf(subject)) ?? [],
  };
}
