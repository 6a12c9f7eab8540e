// The pods that the workloads of a namespace would create, for questions about where they could run. Pure.

import type { PodTemplateSpec, Volume } from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';

type SampledKind = 'Deployment' | 'StatefulSet' | 'CronJob';

/** The most pods of one StatefulSet that are sampled. */
const ORDINALS_LIMIT = 100;

function sample(
  kind: SampledKind,
  { metadata: { namespace, name: owner, uid } }: Stored<SampledKind>,
  name: string,
  template: PodTemplateSpec | undefined,
  claims: readonly Volume[] = [],
): Stored<'Pod'> {
  const { containers = [], volumes = [], ...spec } = template?.spec ?? {};
  const ownerReferences = [{ apiVersion: '', kind, name: owner, uid, controller: true }];
  return {
    metadata: { ...template?.metadata, namespace, name, uid: `${uid}/${name}`, ownerReferences },
    spec: {
      ...spec,
      containers,
      volumes: [
        ...volumes.filter((one) => !claims.some((claim) => claim.name === one.name)),
        ...claims,
      ],
    },
  };
}

function samplesOfSet(set: Stored<'StatefulSet'>): readonly Stored<'Pod'>[] {
  const { replicas = 1, ordinals, template, volumeClaimTemplates = [] } = set.spec ?? {};
  return Array.from({ length: Math.min(Math.max(1, replicas), ORDINALS_LIMIT) }, (_, index) => {
    const name = `${set.metadata.name}-${(ordinals?.start ?? 0) + index}`;
    const claims = volumeClaimTemplates.map(({ metadata }) => ({
      name: metadata?.name ?? '',
      persistentVolumeClaim: { claimName: `${metadata?.name}-${name}` },
    }));
    return sample('StatefulSet', set, name, template, claims);
  });
}

/**
 * One pod for each Deployment and CronJob, and each pod of a StatefulSet, with the workload as its controller. With
 * `isRunning`, only those of workloads that have replicas.
 */
export function samplePods(
  view: Pick<ObjectView, 'list'>,
  namespace: string,
  isRunning = false,
): readonly Stored<'Pod'>[] {
  const isWanted = ({ spec }: Stored<'Deployment' | 'StatefulSet'>): boolean =>
    !isRunning || spec?.replicas !== 0;
  return [
    ...view.list('StatefulSet', namespace).filter(isWanted).flatMap(samplesOfSet),
    ...view
      .list('Deployment', namespace)
      .filter(isWanted)
      .map((one) => sample('Deployment', one, one.metadata.name, one.spec?.template)),
    ...(isRunning ? [] : view.list('CronJob', namespace)).map((one) =>
      sample('CronJob', one, one.metadata.name, one.spec?.jobTemplate.spec?.template),
    ),
  ];
}
