// Marks of objects in the index, so that a duty finds the few objects that concern it without parsing all others.

import { jobOf } from '../../kinds/batch/batch-options.ts';
import type { KindId, Stored } from '../../kinds/kinds.ts';
import { isTemporary } from '../../kinds/meta/temporary-objects.ts';
import { isPodHolding, isPodTerminal, isSuperseded } from '../../kinds/pod/pod-status.ts';

type Pod = Stored<'Pod'>;

const POD_MARKS = {
  /** Has succeeded or failed. */
  ended: isPodTerminal,
  /** Has no node, has ended, or was superseded by a replacement. */
  unplaced: (pod) => !isPodHolding(pod) || isSuperseded(pod),
  temporary: isTemporary,
  job: (pod) => jobOf(pod) !== undefined,
  finalizers: ({ metadata }) => (metadata.finalizers ?? []).length > 0,
  priority: ({ spec }) => (spec?.priority ?? 0) !== 0,
  'pod-affinity': ({ spec }) =>
    spec?.affinity?.podAffinity !== undefined || spec?.affinity?.podAntiAffinity !== undefined,
  'host-ports': ({ spec }) =>
    [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].some(({ ports }) =>
      ports?.some(({ hostPort = 0 }) => hostPort !== 0),
    ),
  'device-claims': ({ spec }) => (spec?.resourceClaims ?? []).length > 0,
  'volume-claims': ({ spec }) =>
    (spec?.volumes ?? []).some((one) => (one.persistentVolumeClaim ?? one.ephemeral) !== undefined),
} satisfies Record<string, (pod: Pod) => boolean>;

const SERVICE_MARKS = {
  selectorless: ({ spec }) => Object.keys(spec?.selector ?? {}).length === 0,
  'load-balancer': ({ spec }) => spec?.type === 'LoadBalancer',
} satisfies Record<string, (service: Stored<'Service'>) => boolean>;

export type ServiceMark = keyof typeof SERVICE_MARKS;
export type PodMark = keyof typeof POD_MARKS;
/** An object of any kind is marked `ending` while it is being deleted. */
export type Mark = PodMark | ServiceMark | 'ending';

const podMarks = Object.keys(POD_MARKS) as readonly PodMark[];
const serviceMarks = Object.keys(SERVICE_MARKS) as readonly ServiceMark[];
/** Shared by the many objects without marks, to save memory. */
const NONE: readonly Mark[] = [];

export function marksOf(kind: KindId, object: Stored<KindId>): readonly Mark[] {
  const marks: Mark[] =
    kind === 'Pod' ? podMarks.filter((mark) => POD_MARKS[mark](object as Pod)) : [];
  if (kind === 'Service')
    marks.push(...serviceMarks.filter((mark) => SERVICE_MARKS[mark](object as Stored<'Service'>)));
  if (object.metadata.deletionTimestamp !== undefined) marks.push('ending');
  return marks.length === 0 ? NONE : marks;
}
