// Pod: containers that run together on one node.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { qosClassOf } from './pod-status.ts';
import { validateImages } from './container-validation.ts';
import { ephemeralContainersPart, refuseEphemeralContainers } from './ephemeral-containers.ts';
import { podColumns } from './pod-columns.ts';
import { resizePart } from './pod-resize.ts';
import { gatedCondition, refuseGatedOnNode } from './scheduling-gates.ts';
import { setPodSpecDefaults } from './pod-spec-defaults.ts';
import { validatePodSpec } from './pod-spec-validation.ts';
import { validatePodUpdate } from './pod-update-validation.ts';

export const podKind: KindDefinition<'Pod'> = {
  names: {
    kind: 'Pod',
    group: '',
    version: 'v1',
    plural: 'pods',
    singular: 'pod',
    shortNames: ['po'],
    categories: ['all'],
    namespaced: true,
  },
  schema: 'core.v1.Pod',
  subresources: [
    'attach',
    'binding',
    'ephemeralcontainers',
    'eviction',
    'exec',
    'log',
    'portforward',
    'proxy',
    'resize',
    'status',
  ],
  columns: podColumns,
  selectableFields: {
    'spec.nodeName': ({ spec }) => spec?.nodeName ?? '',
    'spec.restartPolicy': ({ spec }) => spec?.restartPolicy ?? '',
    'spec.schedulerName': ({ spec }) => spec?.schedulerName ?? '',
    'spec.serviceAccountName': ({ spec }) => spec?.serviceAccountName ?? '',
    'spec.hostNetwork': ({ spec }) => String(spec?.hostNetwork ?? false),
    'status.phase': ({ status }) => status?.phase ?? '',
    'status.podIP': ({ status }) => status?.podIP ?? '',
    'status.nominatedNodeName': ({ status }) => status?.nominatedNodeName ?? '',
  },
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: (pod) => {
      const { podIP = '' } = pod.status ?? {};
      if (podIP !== '') pod.status!.podIPs ??= [{ ip: podIP }];
      if (pod.spec === undefined) return;
      pod.spec.enableServiceLinks ??= true;
      setRequestsFromLimits(pod.spec);
      setPodSpecDefaults(pod.spec);
    },
    validate: ({ spec }) => [
      ...validatePodSpec(spec, 'spec'),
      ...(spec === undefined ? [] : validateImages(spec)),
    ],
    validateCreate: (pod) => [...refuseEphemeralContainers(pod), ...refuseGatedOnNode(pod)],
    validateUpdate: validatePodUpdate,
    parts: { ephemeralcontainers: ephemeralContainersPart, resize: resizePart },
    hasStatus: true,
    countsGenerations: true,
    keptByStatus: ['ownerReferences'],
    prepareUpdate: ({ spec }, { spec: was }) => {
      // Admission filled in these spec fields, so an update may omit them.
      if (spec === undefined || was === undefined) return;
      if (was.priority !== undefined) spec.priority ??= was.priority;
      if (was.preemptionPolicy !== undefined) spec.preemptionPolicy ??= was.preemptionPolicy;
    },
    prepareCreate: (pod) => {
      const conditions = gatedCondition(pod.spec);
      const status = { phase: 'Pending', qosClass: qosClassOf(pod) };
      Object.assign(pod, { status: { ...status, ...(conditions.length > 0 && { conditions }) } });
    },
  },
};

/** A resource with a limit but no request requests as much as its limit. */
function setRequestsFromLimits(spec: PodSpec): void {
  for (const { resources } of [...(spec.containers ?? []), ...(spec.initContainers ?? [])]) {
    if (resources?.limits === undefined) continue;
    resources.requests = { ...resources.limits, ...resources.requests };
  }
}
