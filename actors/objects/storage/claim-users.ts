// Which pods use a claim, and which claims are used together. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import type { ObjectView } from '../objects.ts';
import { samplePods } from '../replication/sample-pods.ts';
import { claimNamesOf } from './volume-claims.ts';
import { MOVE_LABEL, isAuxiliaryClaim } from './volume-moves.ts';
import { COMPOSE_PROJECT_LABEL } from '../../kinds/pod/compose-pod.ts';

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

/** The claims of the Compose project that has this one, including it. Empty for a claim of no project. */
export function projectClaims(
  view: Pick<ObjectView, 'get' | 'list'>,
  namespace: string,
  claim: string,
): readonly string[] {
  const projectOf = (name: string): string | undefined =>
    view.get('PersistentVolumeClaim', namespace, name)?.metadata.labels?.[COMPOSE_PROJECT_LABEL];
  const project = projectOf(claim);
  return view
    .list('PersistentVolumeClaim', namespace)
    .filter(
      (one) =>
        project !== undefined && !isAuxiliaryClaim(one) && projectOf(one.metadata.name) === project,
    )
    .map(({ metadata }) => metadata.name);
}

/** A move waits for such a pod to end, since it may start at any time. */
export function isScheduledRun(view: Pick<ObjectView, 'getByUid'>, pod: Pod): boolean {
  const job = view.getByUid('Job', controllerOf(pod)?.uid ?? '');
  return job !== undefined && controllerOf(job)?.kind === 'CronJob';
}

/** Why the pods cannot be stopped and started again; undefined if they can. */
export function restartObstacle(pods: readonly Pod[]): string | undefined {
  const pod = pods.find((one) => {
    const kind = controllerOf(one)?.kind;
    const isLost = kind === undefined || (kind === 'Job' && one.spec?.nodeName !== undefined);
    return isLost && one.metadata.deletionTimestamp === undefined;
  });
  return (
    pod &&
    `pod ${pod.metadata.name} uses it, and nothing would start that pod again: let it finish, or delete it`
  );
}
