// Finds the alert subjects that a change may affect, and computes the symptoms of each.

import type { Stored } from '../../../kinds/kinds.ts';
import { controllerOf } from '../../../kinds/meta/meta.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { serviceOfSlice } from '../../../objects/routing/service-slices.ts';
import type { Symptom, AlertSubject } from '../alert.ts';
import { certificateSymptoms, secretsOf } from './certificate-symptoms.ts';
import { cronJobSymptoms, jobSymptoms, ownerOfJob } from './job-symptoms.ts';
import { machineSymptoms } from './machine-symptoms.ts';
import { mayHaveSymptoms, podSymptoms } from './pod-symptoms.ts';
import { createServiceSymptoms } from './service-symptoms.ts';
import {
  isWorkload,
  ownerOfPod,
  ownerOfSet,
  WORKLOADS,
  workloadSymptoms,
} from './workload-symptoms.ts';

/** The kinds that are checked for symptoms. */
export const CHECKED_KINDS = [
  'Node',
  'Pod',
  ...WORKLOADS,
  'Job',
  'CronJob',
  'Service',
  'EndpointSlice',
  'Ingress',
  'Secret',
] as const;

type Kind = (typeof CHECKED_KINDS)[number];

const inNamespace = (
  kind: string,
  namespace: string,
  names: readonly string[],
): readonly AlertSubject[] => names.map((name) => ({ kind, namespace, name }));

/** The pod's workload, and the Services that select it: a pod without an address is in none of their slices. */
function subjectsOfPod(pod: Stored<'Pod'>, view: ObjectView): readonly AlertSubject[] {
  const { namespace = '', labels } = pod.metadata ?? {};
  const services = view.listSelecting('Service', namespace, labels);
  const names = services.map(({ metadata }) => metadata?.name ?? '');
  const owner = ownerOfPod(pod, view);
  return [...(owner === undefined ? [] : [owner]), ...inNamespace('Service', namespace, names)];
}

/** The subjects whose symptoms depend on an object. */
function subjectsOf(kind: Kind, object: Stored<Kind>, view: ObjectView): readonly AlertSubject[] {
  const { namespace = '', name = '' } = object.metadata ?? {};
  switch (kind) {
    case 'Pod':
      return mayHaveSymptoms(object as Stored<'Pod'>)
        ? subjectsOfPod(object as Stored<'Pod'>, view)
        : [];
    case 'ReplicaSet':
      return [ownerOfSet(object as Stored<'ReplicaSet'>)];
    case 'Job':
      return [ownerOfJob(object as Stored<'Job'>), { kind, namespace, name }];
    case 'EndpointSlice':
      return serviceOfSlice(object).map((key) => ({
        kind: 'Service',
        namespace,
        name: key.slice(key.indexOf('/') + 1),
      }));
    case 'Ingress':
      return inNamespace('Secret', namespace, secretsOf(object as Stored<'Ingress'>));
    case 'Secret':
      return (object as Stored<'Secret'>).type === 'kubernetes.io/tls'
        ? [{ kind, namespace, name }]
        : [];
    default:
      return [{ kind, namespace, name }];
  }
}

export const subjectsOfChange = (
  { kind, object, previous }: ObjectChange,
  view: ObjectView,
): readonly AlertSubject[] =>
  [object, previous].flatMap((one) =>
    one === undefined ? [] : subjectsOf(kind as Kind, one as Stored<Kind>, view),
  );

export const allSubjects = (view: ObjectView): readonly AlertSubject[] =>
  CHECKED_KINDS.filter((kind) => kind !== 'EndpointSlice' && kind !== 'Secret').flatMap((kind) =>
    view.list(kind).flatMap((object) => subjectsOf(kind, object, view)),
  );

export type SymptomsOf = (
  thing: AlertSubject,
  view: ObjectView,
  nowMs: number,
) => readonly Symptom[];

/** The symptoms of a subject, the worst first. A deleted subject has none. */
export function createSymptoms(): SymptomsOf {
  const serviceSymptoms = createServiceSymptoms();
  return (thing, view, nowMs) => {
    const { kind, namespace, name } = thing;
    const get = <K extends Kind>(of: K): Stored<K> | undefined => view.get(of, namespace, name);
    const from = <K extends Kind>(
      of: K,
      evaluate: (object: Stored<K>) => readonly Symptom[],
    ): readonly Symptom[] => {
      const object = get(of);
      return object === undefined ? [] : evaluate(object);
    };
    if (isWorkload(kind)) {
      return from(kind, (object) =>
        // The ReplicaSet is reported through its Deployment.
        kind === 'ReplicaSet' && controllerOf(object) !== undefined
          ? []
          : workloadSymptoms(kind, object, view, nowMs),
      );
    }
    switch (kind) {
      case 'Node':
        return from(kind, machineSymptoms);
      case 'Pod':
        return from(kind, (pod) => podSymptoms(pod, thing, nowMs));
      case 'Job':
        return from(kind, (job) => jobSymptoms(job, view, nowMs));
      case 'CronJob':
        return from(kind, (job) => cronJobSymptoms(job, view, nowMs));
      case 'Service':
        return from(kind, (service) => serviceSymptoms(service, view, nowMs));
      case 'Secret':
        return from(kind, (secret) => certificateSymptoms(secret, view));
      default:
        return [];
    }
  };
}
