// The ReplicaSets of a Deployment: which is current, how revisions are numbered, and how a new one is made.

import { randomUuid } from '../../../../runtime/index.ts';
import type { Moment } from '../../duties/controller.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import type { Budget } from './budget.ts';
import { HASH_LABEL, sameTemplate } from './template-hash.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { REPLICAS_ANNOTATION } from '../../../kinds/apps/lone-writer.ts';

export const REVISION = 'deployment.kubernetes.io/revision';
const REVISION_HISTORY = 'deployment.kubernetes.io/revision-history';
const DESIRED = 'deployment.kubernetes.io/desired-replicas';
/** Annotations of a Deployment that are not copied to its ReplicaSets. */
const NOT_COPIED = new Set([
  'kubectl.kubernetes.io/last-applied-configuration',
  REVISION,
  REVISION_HISTORY,
  DESIRED,
  REPLICAS_ANNOTATION,
]);

type Annotations = Readonly<Record<string, string>>;

const createdMs = (set: Stored<'ReplicaSet'>): number =>
  Date.parse(set.metadata.creationTimestamp ?? '');

/**
 * The revision number of a set, or 0 if it has none. A bigint, because users may have written more digits than a
 * number can hold.
 */
function revisionOf({ metadata }: Stored<'ReplicaSet'>): bigint {
  const text = metadata.annotations?.[REVISION] ?? '';
  return /^\d{1,19}$/.test(text) ? BigInt(text) : 0n;
}

/** The desired number of pods when the set was last resized; undefined when it is not recorded. */
export function sizedFor(set: Stored<'ReplicaSet'>): number | undefined {
  const text = set.metadata.annotations?.[DESIRED];
  return text === undefined ? undefined : Number(text);
}

/** Sorts the oldest first; names decide between equals. */
export const byAge = <R extends Stored<'ReplicaSet'>>(sets: readonly R[]): readonly R[] =>
  [...sets].sort(
    (a, b) => createdMs(a) - createdMs(b) || (a.metadata.name < b.metadata.name ? -1 : 1),
  );

/** The set with the Deployment's template; if there are several, the oldest. */
export const currentSet = <R extends Stored<'ReplicaSet'>>(
  deployment: Stored<'Deployment'>,
  sets: readonly R[],
): R | undefined =>
  byAge(sets).find((set) => sameTemplate(set.spec?.template, deployment.spec?.template));

/** The annotations of a set after resizing for `budget`: those of the Deployment, and the recorded sizes. */
export function sizeAnnotations(known: Annotations | undefined, budget: Budget): Annotations {
  return {
    ...known,
    [DESIRED]: String(budget.desired),
    [REPLICAS_ANNOTATION]: String(budget.desired + budget.maxSurge),
  };
}

/** The annotations of the current set: its revision is above all others, and its former ones are recorded. */
export function currentAnnotations(
  deployment: Stored<'Deployment'>,
  current: Stored<'ReplicaSet'> | undefined,
  others: readonly Stored<'ReplicaSet'>[],
): Annotations {
  const known = current?.metadata.annotations ?? {};
  const copied = Object.entries(deployment.metadata.annotations ?? {}).filter(
    ([key]) => !NOT_COPIED.has(key),
  );
  const newest = others.map(revisionOf).reduce((most, one) => (one > most ? one : most), 0n);
  const mine = current === undefined ? 0n : revisionOf(current);
  const annotations: Record<string, string> = { ...known, ...Object.fromEntries(copied) };
  if (mine > newest) return annotations;
  annotations[REVISION] = String(newest + 1n);
  const history = known[REVISION_HISTORY];
  if (mine > 0n) annotations[REVISION_HISTORY] = history ? `${history},${mine}` : String(mine);
  return annotations;
}

/** Makes the ReplicaSet for the Deployment's present template. */
export function newReplicaSet(
  deployment: Stored<'Deployment'>,
  hash: string,
  replicas: number,
  annotations: Annotations,
  moment: Moment,
): Stored<'ReplicaSet'> {
  const { spec, metadata } = deployment;
  const template = spec?.template;
  const labels = { ...template?.metadata?.labels, [HASH_LABEL]: hash };
  return {
    apiVersion: 'apps/v1',
    kind: 'ReplicaSet',
    metadata: {
      name: `${metadata.name}-${hash}`,
      namespace: metadata.namespace,
      uid: randomUuid(moment.random),
      creationTimestamp: timestamp(moment.nowMs),
      generation: 1,
      labels,
      annotations: { ...annotations },
      ownerReferences: [controllerReference('Deployment', deployment)],
    },
    spec: {
      replicas,
      selector: {
        ...spec?.selector,
        matchLabels: { ...spec?.selector.matchLabels, [HASH_LABEL]: hash },
      },
      ...(spec?.minReadySeconds === undefined ? {} : { minReadySeconds: spec.minReadySeconds }),
      template: { ...template, metadata: { ...template?.metadata, labels } },
    },
    status: { replicas: 0 },
  };
}
