// The order in which a group's versions are listed: v2, v1, v1beta2, v1beta1, v1alpha1, then all others.

const STAGES = ['alpha', 'beta', undefined] as const;

type Rank = readonly [stage: number, major: number, minor: number];

function rankOf(version: string): Rank | undefined {
  const match = /^v([1-9]\d*)(?:(alpha|beta)([1-9]\d*))?$/.exec(version);
  if (match === null) return undefined;
  const stage = STAGES.indexOf(match[2] as (typeof STAGES)[number]);
  return [stage, Number(match[1]), Number(match[3] ?? 0)];
}

/** Compares two versions for sorting, the preferred one first. */
export function compareVersions(left: string, right: string): number {
  const one = rankOf(left);
  const other = rankOf(right);
  if (one === undefined || other === undefined) {
    if (one !== other) return one === undefined ? 1 : -1;
    return left < right ? -1 : left > right ? 1 : 0;
  }
  const differing = one.findIndex((part, i) => part !== other[i]);
  return differing < 0 ? 0 : other[differing]! - one[differing]!;
}
