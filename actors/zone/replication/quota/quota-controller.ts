// The ResourceQuota controller: recounts what a namespace uses. Creations are counted when they are written.

import type { Controller, Plan } from '../../duties/controller.ts';
import { NO_PLAN, parseWorkKey, workKey, workKeys } from '../../duties/controller.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { KindId, KubernetesObject } from '../../../kinds/kinds.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { isScoped } from '../../../objects/pod-admission/quota-scopes.ts';
import { usageOf } from '../../../objects/pod-admission/quota-usage.ts';
import { parseQuantity } from '../../../values/quantity.ts';
import type { QuotaCounts } from './quota-counts.ts';

/** Reconciles one quota; does nothing when its status is correct. */
function reconcileQuota(view: ObjectView, key: string, counts: QuotaCounts): Plan {
  const { namespace, name } = parseWorkKey(key);
  const quota = view.get('ResourceQuota', namespace, name);
  if (quota === undefined) return NO_PLAN;
  const status = { hard: quota.spec?.hard ?? {}, used: counts.usedOf(quota) };
  const { hard, used = {} } = quota.status ?? {};
  if (sameValue(status.hard, hard) && sameTexts(status.used, used)) return NO_PLAN;
  return { writes: [{ type: 'update', kind: 'ResourceQuota', object: { ...quota, status } }] };
}

/** Whether the amounts are equal, as `1Gi` and `1024Mi` are. */
const sameTexts = (
  one: Readonly<Record<string, string>>,
  other: Readonly<Record<string, string>>,
): boolean =>
  Object.keys({ ...one, ...other }).every(
    (name) => parseQuantity(one[name] ?? '')?.nanos === parseQuantity(other[name] ?? '')?.nanos,
  );

const usageOfOne = (kind: KindId, object: KubernetesObject | undefined) =>
  object === undefined ? undefined : Object.fromEntries(usageOf(kind, object));

function keysOf(
  { kind, key, object, previous }: ObjectChange,
  view: ObjectView,
): readonly string[] {
  if (kind === 'ResourceQuota' && object !== undefined) return [workKey(key.namespace, key.name)];
  const quotas = key.namespace === '' ? [] : view.list('ResourceQuota', key.namespace);
  if (quotas.length === 0) return [];
  // Most changes concern only a status, and do not change any amount.
  const isSame =
    object !== undefined &&
    previous !== undefined &&
    sameAmounts(usageOfOne(kind, object), usageOfOne(kind, previous));
  return quotas
    .filter((quota) => !isSame || isScoped(quota, object) !== isScoped(quota, previous))
    .map(({ metadata }) => workKey(key.namespace, metadata.name));
}

type Amounts = ReturnType<typeof usageOfOne>;

const sameAmounts = (one: Amounts = {}, other: Amounts = {}): boolean =>
  Object.keys({ ...one, ...other }).every((name) => one[name]?.nanos === other[name]?.nanos);

/** `counts` must belong to the same view. */
export const quotaController = (counts: QuotaCounts): Controller => ({
  name: 'resource-quota',
  writes: { ResourceQuota: ['update-status'] },
  kinds: 'all',
  keysOf,
  allKeys: (view) => workKeys(view, 'ResourceQuota'),
  reconcile: (view, key) => reconcileQuota(view, key, counts),
});
