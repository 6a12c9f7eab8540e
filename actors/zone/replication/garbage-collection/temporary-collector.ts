// Deletes the temporary pods, Leases and namespaces whose command has stopped renewing them, with what they own.

import type { Stored } from '../../../kinds/kinds.ts';
import { parseTimestamp, timestamp } from '../../../kinds/meta/meta.ts';
import { isTemporary, LIFETIME_ANNOTATION } from '../../../kinds/meta/temporary-objects.ts';
import { podDeletion } from '../../../objects/containers/pod-deletion.ts';
import { isEnding } from '../../../objects/finalizers.ts';
import type { Objects, ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { controllerDuty } from '../../duties/controller-actor.ts';
import type { DutyDefinition } from '../../duties/duty.ts';
import {
  NO_PLAN,
  parseWorkKey,
  workKey,
  type Controller,
  type Moment,
  type Plan,
} from '../../duties/controller.ts';

/** NaN for an object that does not expire. */
function expiryMsOf(object: Stored<'Pod' | 'Lease' | 'Namespace'> | undefined): number {
  if (object === undefined || !isTemporary(object) || isEnding(object)) return NaN;
  const { creationTimestamp, annotations } = object.metadata;
  const [seconds] = /^\d+$/.exec(annotations?.[LIFETIME_ANNOTATION] ?? '') ?? [];
  return (parseTimestamp(creationTimestamp) ?? NaN) + Number(seconds) * 1_000;
}

export function collectTemporary(view: ObjectView, key: string, { nowMs }: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const pod = view.get('Pod', namespace, name);
  const lease = view.get('Lease', namespace, name);
  const whole = view.get('Namespace', namespace, name);
  const writes: ObjectWrite[] = [];
  if (pod !== undefined && expiryMsOf(pod) <= nowMs) writes.push(podDeletion(pod, nowMs));
  if (lease !== undefined && expiryMsOf(lease) <= nowMs)
    writes.push({ type: 'delete', kind: 'Lease', object: lease });
  if (whole !== undefined && expiryMsOf(whole) <= nowMs) {
    const metadata = { ...whole.metadata, deletionTimestamp: timestamp(nowMs) };
    writes.push({
      type: 'update',
      kind: 'Namespace',
      object: { ...whole, metadata, status: { ...whole.status, phase: 'Terminating' } },
    });
  }
  const waits = [pod, lease, whole]
    .map((object) => expiryMsOf(object) - nowMs)
    .filter((waitMs) => waitMs > 0);
  if (writes.length + waits.length === 0) return NO_PLAN;
  return { writes, requeueAfterMs: waits.length === 0 ? undefined : Math.min(...waits, 3_600_000) };
}

const temporaryKeys = (view: ObjectView): readonly string[] =>
  [
    ...view.podsMarked('temporary'),
    ...[...view.list('Lease'), ...view.list('Namespace')].filter(isTemporary),
  ].map(({ metadata }) => workKey(metadata.namespace ?? '', metadata.name));

const temporaryCollector: Controller = {
  name: 'temporary-collector',
  writes: { Pod: ['delete'], Lease: ['delete'], Namespace: ['update'] },
  kinds: ['Pod', 'Lease', 'Namespace'],
  keysOf: ({ key, object }) =>
    object !== undefined && isTemporary(object) ? [workKey(key.namespace, key.name)] : [],
  allKeys: temporaryKeys,
  reconcile: collectTemporary,
};

export const temporaryCollectorDuty = (objects: Objects): DutyDefinition => ({
  ...controllerDuty(temporaryCollector, objects),
  need: {
    exists: () => temporaryKeys(objects.view).length > 0,
    watch: (changed) =>
      objects.view.watch(['Pod', 'Lease', 'Namespace'], ({ object }) => {
        if (object !== undefined && isTemporary(object)) changed();
      }),
  },
});
