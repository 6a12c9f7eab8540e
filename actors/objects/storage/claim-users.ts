// Which pods use a claim, and which claims are used together. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import type { ObjectView } from '../objects.ts';
import { samplePods } from '../replication/sample-pods.ts';
import { claimNamesOf } from './volume-claims.ts';
import { MOVE_LABEL } from './volume-moves.ts';

type View = Pick<ObjectView, 'list' | 'podsMarked'>;
type Pod = Stored<'Pod'>;

export const usesAnyOf =
  (claims: readonly string[]) =>
  (pod: Pod): boolean =>
    claimNamesOf(pod).some((name) => claims.includes(name));

/** The pods that have not ended, without the holder pods of moves. */
export const claimUsers = (
  view: View,
  namespace: string,
  claims: readonly string[],
): readonly Pod[] =>
  [...view.podsMarked('volume-claims', namespace)].filter(
    (pod) =>
      !isPodTerminal(pod) &&
      usesAnyOf(claims)(pod) &&
      (pod.metadata.labels?.[MOVE_LABEL] === undefined || controllerOf(pod) !== undefined),
  );

/** The pods that use the claims now; without any, those that the workloads would create. */
export function expectedUsers(
  view: View,
  namespace: string,
  claims: readonly string[],
): readonly Pod[] {
  const users = claimUsers(view, namespace, claims);
  return users.length > 0 ? users : samplePods(view, namespace).filter(usesAnyOf(claims));
}

/** These claims, and those that pods use together with them, directly or through others. `links` selects among the latter. */
export function relatedClaims(
  view: View,
  namespace: string,
  claims: readonly string[],
  links: (claim: string) => boolean,
): readonly string[] {
  const pods = [...view.podsMarked('volume-claims', namespace), ...samplePods(view, namespace)];
  const groups = pods.filter((pod) => !isPodTerminal(pod)).map(claimNamesOf);
  const related = new Set(claims);
  for (const claim of related) {
    for (const other of groups.filter((group) => group.includes(claim)).flat())
      if (links(other)) related.add(other);
  }
  return [...related];
}

/** Why the pods cannot be stopped and started again; undefined if they can. */
export function restartObstacle(pods: readonly Pod[]): string | undefined {
  const pod = pods.find(
    (one) =>
      one.metadata.deletionTimestamp === undefined && (controllerOf(one)?.kind ?? 'Job') === 'Job',
  );
  return (
    pod &&
    `pod ${pod.metadata.name} uses it, and nothing would start that pod again: let it finish, or delete it`
  );
}
