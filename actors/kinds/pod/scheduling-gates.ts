// The rules for pods with scheduling gates: gates can only be removed, and until then the pod's node constraints can
// only be narrowed.

import type { NodeSelectorTerm, Pod, PodCondition, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { forbidden, invalid, type FieldError } from '../rules/field-errors.ts';
import { sameValue } from '../rules/field-rules.ts';

const isGated = ({ schedulingGates = [] }: Readonly<PodSpec>): boolean =>
  schedulingGates.length > 0;

export function validateGates(
  spec: Readonly<PodSpec>,
  was: Readonly<PodSpec>,
): readonly FieldError[] {
  const before = new Set((was.schedulingGates ?? []).map(({ name }) => name));
  const added = (spec.schedulingGates ?? []).flatMap(({ name }, i) =>
    before.has(name)
      ? []
      : [
          forbidden(
            `spec.schedulingGates[${i}].name`,
            `only deletion is allowed, but found new scheduling gate '${name}'`,
          ),
        ],
  );
  return isGated(was)
    ? [...added, ...validateSelector(spec, was), ...validateAffinity(spec, was)]
    : added;
}

/** The spec without the fields that scheduling gates allow to change. */
export function fixedWithGates(spec: Readonly<PodSpec>, was: Readonly<PodSpec>): PodSpec {
  const { schedulingGates: _gates, ...rest } = spec;
  if (!isGated(was)) return rest;
  const { nodeSelector: _selector, affinity, ...fixed } = rest;
  const { nodeAffinity: _node, ...others } = affinity ?? {};
  return { ...fixed, affinity: others };
}

/** A gated pod cannot have a node already. */
export const refuseGatedOnNode = ({ spec }: Readonly<Pod>): readonly FieldError[] =>
  spec === undefined || !isGated(spec) || (spec.nodeName ?? '') === ''
    ? []
    : [forbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared')];

/** The condition of a new pod that has gates. */
export const gatedCondition = (spec: Readonly<PodSpec> | undefined): readonly PodCondition[] =>
  spec === undefined || !isGated(spec)
    ? []
    : [
        {
          type: 'PodScheduled',
          status: 'False',
          reason: 'SchedulingGated',
          message: 'Scheduling is blocked due to non-empty scheduling gates',
        },
      ];

function validateSelector(
  { nodeSelector = {} }: Readonly<PodSpec>,
  was: Readonly<PodSpec>,
): readonly FieldError[] {
  const isKept = Object.entries(was.nodeSelector ?? {}).every(
    ([label, value]) => nodeSelector[label] === value,
  );
  const detail = 'only additions to spec.nodeSelector are allowed (no mutations or deletions)';
  return isKept ? [] : [invalid('spec.nodeSelector', nodeSelector, detail)];
}

const termsOf = ({ affinity }: Readonly<PodSpec>): readonly NodeSelectorTerm[] =>
  affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];

function validateAffinity(spec: Readonly<PodSpec>, was: Readonly<PodSpec>): readonly FieldError[] {
  const terms = termsOf(spec);
  const old = termsOf(was);
  const path =
    'spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms';
  if (old.length === 0) return [];
  if (terms.length !== old.length) {
    const detail = 'no additions/deletions to non-empty NodeSelectorTerms list are allowed';
    return [invalid(path, terms, detail)];
  }
  return old.flatMap((term, i) =>
    isNarrower(terms[i]!, term)
      ? []
      : [
          invalid(
            `${path}[${i}]`,
            terms[i],
            'only additions are allowed (no mutations or deletions)',
          ),
        ],
  );
}

/** An empty term selects nothing, so it cannot get narrower. */
function isNarrower(term: NodeSelectorTerm, old: NodeSelectorTerm): boolean {
  const lists = (['matchExpressions', 'matchFields'] as const).map(
    (field) => [term[field] ?? [], old[field] ?? []] as const,
  );
  const isEmpty = lists.every(([, before]) => before.length === 0);
  return isEmpty
    ? lists.every(([now]) => now.length === 0)
    : lists.every(([now, before]) => sameValue(now.slice(0, before.length), before));
}
