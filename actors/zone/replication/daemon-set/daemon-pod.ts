// A pod of a DaemonSet: how it is made for a node, and which node it is for.

import type { Affinity, Pod, PodSpec, Toleration } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Moment } from '../../duties/controller.ts';
import { generatedName, randomNameSuffix, timestamp } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The label with the hash of the template that a pod was made from. */
export const HASH_LABEL = 'controller-revision-hash';
/** The label with the template generation that a pod was made from, for clients older than apps/v1. */
const GENERATION_LABEL = 'pod-template-generation';
const GENERATION_ANNOTATION = 'deprecated.daemonset.template.generation';
const NAME_FIELD = 'metadata.name';

const taint = (name: string, effect: string): Toleration => ({
  key: `node.kubernetes.io/${name}`,
  operator: 'Exists',
  effect,
});

/** The taints that all DaemonSet pods tolerate, so that they stay on their node whatever is wrong with it. */
const ALWAYS_TOLERATED = [
  taint('not-ready', 'NoExecute'),
  taint('unreachable', 'NoExecute'),
  taint('disk-pressure', 'NoSchedule'),
  taint('memory-pressure', 'NoSchedule'),
  taint('pid-pressure', 'NoSchedule'),
  taint('unschedulable', 'NoSchedule'),
];
const TOLERATED_ON_HOST_NETWORK = taint('network-unavailable', 'NoSchedule');

/** The tolerations of the template, and those that all pods of DaemonSets have. */
export function daemonTolerations(spec: PodSpec | undefined): readonly Toleration[] {
  const added =
    spec?.hostNetwork === true
      ? [...ALWAYS_TOLERATED, TOLERATED_ON_HOST_NETWORK]
      : ALWAYS_TOLERATED;
  const isReplaced = ({ key, operator, effect, value = '' }: Toleration): boolean =>
    value === '' &&
    added.some((one) => one.key === key && one.operator === operator && one.effect === effect);
  return [...(spec?.tolerations ?? []).filter((one) => !isReplaced(one)), ...added];
}

/**
 * The node affinity that lets the scheduler bind the pod only to this node. It replaces the template's required terms,
 * which the node is known to match.
 */
function boundTo(node: string, affinity: Affinity | undefined): Affinity {
  const matchFields = [{ key: NAME_FIELD, operator: 'In', values: [node] }];
  return {
    ...affinity,
    nodeAffinity: {
      ...affinity?.nodeAffinity,
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] },
    },
  };
}

/** The node that the pod runs on or was created for; undefined for an unbound pod whose affinity names no node. */
export function targetNode({ spec }: Pod): string | undefined {
  if ((spec?.nodeName ?? '') !== '') return spec!.nodeName;
  const { nodeSelectorTerms = [] } =
    spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? {};
  const fields = nodeSelectorTerms.flatMap(({ matchFields = [] }) => matchFields);
  return fields.find(({ key, operator }) => key === NAME_FIELD && operator === 'In')?.values?.[0];
}

/** Makes the pod for this node; `hash` is that of the present template. */
export function newDaemonPod(
  set: Stored<'DaemonSet'>,
  node: string,
  hash: string,
  moment: Moment,
): Stored<'Pod'> {
  const { name, namespace, annotations } = set.metadata;
  const template = set.spec?.template;
  const generation = annotations?.[GENERATION_ANNOTATION];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...template?.metadata,
      name: generatedName(`${name}-`, randomNameSuffix(moment.random)),
      generateName: `${name}-`,
      namespace,
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      labels: {
        ...template?.metadata?.labels,
        [HASH_LABEL]: hash,
        ...(generation === undefined ? {} : { [GENERATION_LABEL]: generation }),
      },
      ownerReferences: [controllerReference('DaemonSet', set)],
    },
    spec: {
      containers: [],
      ...template?.spec,
      affinity: boundTo(node, template?.spec?.affinity),
      tolerations: [...daemonTolerations(template?.spec)],
    },
  };
}
