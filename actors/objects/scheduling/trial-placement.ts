// A trial placement asks the scheduler where pods would run under other circumstances. Nothing is written.

import type { Stored } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import type { ObjectView } from '../objects.ts';

export interface Trial {
  /** The pods to place. Those that exist are taken off their nodes first. */
  readonly pods: readonly Stored<'Pod'>[];
  /** Further pods that would be gone. */
  readonly without?: readonly Stored<'Pod'>[];
  /** The nodes that may be used. Default: all. */
  readonly isUsable?: (node: string) => boolean;
  /** Claims that stand in for those of the same names. Pods may use them in this zone. */
  readonly claims?: readonly Stored<'PersistentVolumeClaim'>[];
}

/** Has either the node, or the scheduler's reason why there is none. */
export interface TrialOutcome {
  readonly pod: Stored<'Pod'>;
  readonly node?: string;
  readonly why?: string;
}

export type TryPlacement = (trial: Trial) => readonly TrialOutcome[];

/** Why one of the pods has no node; undefined if all have one. */
export function trialObstacle(outcomes: readonly TrialOutcome[]): string | undefined {
  const { pod, why } = outcomes.find(({ node }) => node === undefined) ?? {};
  return pod && `pod ${pod.metadata.name} could not run there: ${why}`;
}

export const withoutClaims = (pod: Stored<'Pod'>): Stored<'Pod'> => ({
  ...pod,
  spec: {
    ...pod.spec!,
    volumes: (pod.spec?.volumes ?? []).filter(
      ({ persistentVolumeClaim }) => persistentVolumeClaim === undefined,
    ),
  },
});

/** A pod without a status counts as new, so it stays tied to a node that its template names. */
export function asReplacement(view: Pick<ObjectView, 'get'>, pod: Stored<'Pod'>): Stored<'Pod'> {
  const { kind, name = '' } = controllerOf(pod) ?? {};
  const owner =
    kind === 'ReplicaSet' || kind === 'StatefulSet'
      ? view.get(kind, pod.metadata.namespace, name)
      : undefined;
  return owner?.spec?.template?.spec?.nodeName === undefined
    ? pod
    : { metadata: pod.metadata, spec: pod.spec! };
}
