// Finds and sets conditions in a status.

/** The fields that all conditions have; conditions of Pods, Nodes and Deployments have more. */
export interface Condition {
  type: string;
  status: string;
  reason?: string;
  message?: string;
  /** When `status` last changed, in RFC 3339. */
  lastTransitionTime?: string;
}

export const findCondition = <C extends Condition>(
  conditions: readonly C[] | undefined,
  type: string,
): C | undefined => conditions?.find((condition) => condition.type === type);

/** Whether the condition exists and its status is True. */
export const isConditionTrue = (
  conditions: readonly Condition[] | undefined,
  type: string,
): boolean => findCondition(conditions, type)?.status === 'True';

/**
 * Replaces the condition of the same type with the given condition. If the status differs, `now` (RFC 3339) becomes the
 * lastTransitionTime; otherwise the old time stays. Returns the same list if nothing changed.
 */
export function withCondition<C extends Condition>(
  conditions: readonly C[] | undefined,
  condition: C,
  now: string,
): readonly C[] {
  const all = conditions ?? [];
  const old = findCondition(all, condition.type);
  if (old === undefined) return [...all, { ...condition, lastTransitionTime: now }];
  const lastTransitionTime =
    old.status === condition.status ? (old.lastTransitionTime ?? now) : now;
  const next = { ...condition, lastTransitionTime };
  if (sameFields(old, next)) return all;
  return all.map((one) => (one === old ? next : one));
}

/** Removes the condition of this type. */
export const withoutCondition = <C extends Condition>(
  conditions: readonly C[] | undefined,
  type: string,
): readonly C[] => (conditions ?? []).filter((condition) => condition.type !== type);

function sameFields(left: object, right: object): boolean {
  const one = Object.entries(left);
  const other = new Map(Object.entries(right));
  return one.length === other.size && one.every(([key, value]) => other.get(key) === value);
}
