// A pod of a StatefulSet: its name, its ordinal, and how it is made from the template.

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import { listHas } from '../../../kinds/values/first-index.ts';
import type { Pod, PodTemplateSpec, Volume } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Moment } from '../../duties/controller.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { SINGLE_WRITER } from '../../../kinds/pod/single-writer.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The label with the ControllerRevision that a pod was made from. */
export const REVISION_LABEL = 'controller-revision-hash';
const NAME_LABEL = 'statefulset.kubernetes.io/pod-name';
const INDEX_LABEL = 'apps.kubernetes.io/pod-index';

export const memberName = (set: Stored<'StatefulSet'>, ordinal: number): string =>
  `${set.metadata.name}-${ordinal}`;

/** The ordinal in the name of this set's pod; undefined for other pods. */
export function ordinalOf(set: StatefulSet, { metadata }: Readonly<Pod>): number | undefined {
  const prefix = `${set.metadata?.name}-`;
  const name = metadata?.name ?? '';
  const rest = name.startsWith(prefix) ? name.slice(prefix.length) : '';
  return /^(0|[1-9]\d*)$/.test(rest) ? Number(rest) : undefined;
}

export const claimName = (template: string, pod: string): string => `${template}-${pod}`;

/** Claims of the set replace volumes of the template that have the same name. */
function volumesOf(set: Stored<'StatefulSet'>, template: PodTemplateSpec, pod: string): Volume[] {
  const names = (set.spec?.volumeClaimTemplates ?? []).map(({ metadata }) => metadata?.name ?? '');
  const others = (template.spec?.volumes ?? []).filter(({ name }) => !listHas(names, name));
  const claimed = names.map((name) => ({
    name,
    persistentVolumeClaim: { claimName: claimName(name, pod) },
  }));
  return [...claimed, ...others];
}

/** Makes the pod with this ordinal from `template`; `revision` is the name of the template. */
export function newMember(
  set: Stored<'StatefulSet'>,
  ordinal: number,
  template: PodTemplateSpec,
  revision: string,
  moment: Moment,
): Stored<'Pod'> {
  const name = memberName(set, ordinal);
  const volumes = volumesOf(set, template, name);
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      ...template.metadata,
      name,
      namespace: set.metadata.namespace,
      generateName: `${set.metadata.name}-`,
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      labels: {
        ...template.metadata?.labels,
        [NAME_LABEL]: name,
        [INDEX_LABEL]: String(ordinal),
        [REVISION_LABEL]: revision,
      },
      // Always written into the pod, so that its node knows it even after the set is deleted.
      annotations: { [SINGLE_WRITER]: 'true', ...template.metadata?.annotations },
      ownerReferences: [controllerReference('StatefulSet', set)],
    },
    spec: {
      containers: [],
      ...template.spec,
      hostname: name,
      ...((set.spec?.serviceName ?? '') === '' ? {} : { subdomain: set.spec!.serviceName }),
      ...(volumes.length === 0 ? {} : { volumes }),
    },
  };
}
