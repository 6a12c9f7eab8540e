// Warns of labels and annotations that Kubernetes has replaced, in Kubernetes' words. Pure.

import type { NodeSelectorTerm } from 'kubernetes-types/core/v1.d.ts';
import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import { labelValueProblems } from '../../values/name-rules.ts';

const NODE_LABELS: ReadonlyMap<string, string> = new Map([
  ['beta.kubernetes.io/arch', 'deprecated since v1.14; use "kubernetes.io/arch" instead'],
  ['beta.kubernetes.io/os', 'deprecated since v1.14; use "kubernetes.io/os" instead'],
  [
    'failure-domain.beta.kubernetes.io/region',
    'deprecated since v1.17; use "topology.kubernetes.io/region" instead',
  ],
  [
    'failure-domain.beta.kubernetes.io/zone',
    'deprecated since v1.17; use "topology.kubernetes.io/zone" instead',
  ],
  [
    'beta.kubernetes.io/instance-type',
    'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead',
  ],
  ['app.kubernetes.io/created-by', 'deprecated since v1.9'],
  [
    'scheduler.alpha.kubernetes.io/preferAvoidPods',
    'deprecated since v1.22; use Taints and Tolerations instead',
  ],
  ['node-role.kubernetes.io/master', 'use "node-role.kubernetes.io/control-plane" instead'],
]);

export type Warnings = readonly string[];

/** Returns `PATH: NAME is …` for a field whose value is a deprecated label. */
export function labelNamed(label: string, path: string): Warnings {
  const why = NODE_LABELS.get(label);
  return why === undefined ? [] : [`${path}: ${label} is ${why}`];
}

/** Returns `PATH: …` for a deprecated label whose name is already part of the path. */
export function labelAt(label: string, path: string): Warnings {
  const why = NODE_LABELS.get(label);
  return why === undefined ? [] : [`${path}: ${why}`];
}

export const termWarnings = ({ matchExpressions = [] }: NodeSelectorTerm, path: string): Warnings =>
  matchExpressions.flatMap(({ key }, i) => labelNamed(key, `${path}.matchExpressions[${i}].key`));

/** Also warns of invalid label values, which a preferred term may have. In a required term they are refused. */
export const preferenceWarnings = (term: NodeSelectorTerm, path: string): Warnings => [
  ...termWarnings(term, path),
  ...(term.matchExpressions ?? []).flatMap(({ values = [] }, i) =>
    values.flatMap((value, j) =>
      labelValueProblems(value).map(
        (why) => `${path}.matchExpressions[${i}].values[${j}]: ${value} is invalid, ${why}`,
      ),
    ),
  ),
];

/** Warns of deprecated labels in a label selector. */
export const selectorWarnings = (selector: LabelSelector | undefined, path: string): Warnings => [
  ...termWarnings({ matchExpressions: selector?.matchExpressions ?? [] }, path),
  ...Object.keys(selector?.matchLabels ?? {}).flatMap((label) =>
    labelAt(label, `${path}.matchLabels.${label}`),
  ),
];

/** Returns a warning for each annotation that is deprecated. */
export const annotationWarnings = (
  annotations: Readonly<Record<string, string>> | undefined,
  path: string,
  messages: Readonly<Record<string, string>>,
): Warnings =>
  Object.entries(messages).flatMap(([name, why]) =>
    annotations?.[name] === undefined ? [] : [`${path}[${name}]: ${why}`],
  );
