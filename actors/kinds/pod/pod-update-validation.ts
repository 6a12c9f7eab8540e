// Validates an update of a pod: nearly nothing may change, since it may be running.

import type { Container, Pod, PodSpec, Toleration } from 'kubernetes-types/core/v1.d.ts';
import { forbidden, invalid, type FieldError } from '../rules/field-errors.ts';
import { sameValue } from '../rules/field-rules.ts';
import { fixedWithGates, validateGates } from './scheduling-gates.ts';
import { SINGLE_WRITER } from './single-writer.ts';

const MUTABLE = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
].join(',');

export function validatePodUpdate(next: Readonly<Pod>, old: Readonly<Pod>): readonly FieldError[] {
  const spec = next.spec;
  const was = old.spec;
  if (spec === undefined || was === undefined) return [];
  for (const list of ['containers', 'initContainers'] as const) {
    if ((spec[list] ?? []).length === (was[list] ?? []).length) continue;
    return [forbidden(`spec.${list}`, 'pod updates may not add or remove containers')];
  }
  const errors = [
    ...validateDeadline(spec, was),
    ...validateTolerations(spec, was),
    ...validateGates(spec, was),
    ...validateSingleWriter(next, old),
  ];
  if (sameValue(fixedPart(spec, was), fixedPart(was, was))) return errors;
  const detail = `pod updates may not change fields other than ${MUTABLE}`;
  return [...errors, forbidden('spec', detail)];
}

/** The spec with all fields that may change set to the old values. */
function fixedPart(spec: Readonly<PodSpec>, was: Readonly<PodSpec>): PodSpec {
  const withImages = (
    containers: readonly Container[] | undefined,
    from: readonly Container[] | undefined,
  ): Container[] =>
    (containers ?? []).map((container, i) => ({ ...container, image: from?.[i]?.image ?? '' }));

  const fixed: PodSpec = {
    ...spec,
    containers: withImages(spec.containers, was.containers),
    initContainers: withImages(spec.initContainers, was.initContainers),
  };
  delete fixed.activeDeadlineSeconds;
  delete fixed.tolerations;
  return fixedWithGates(fixed, was);
}

/** The single-writer mark is immutable, because the node used it to decide how to run the pod. */
function validateSingleWriter(next: Readonly<Pod>, old: Readonly<Pod>): readonly FieldError[] {
  const annotationOf = (pod: Readonly<Pod>): string | undefined =>
    pod.metadata?.annotations?.[SINGLE_WRITER];
  if (annotationOf(next) === annotationOf(old)) return [];
  const detail = 'may not change while the pod exists: delete the pod and create it again';
  return [forbidden(`metadata.annotations[${SINGLE_WRITER}]`, detail)];
}

/** A deadline may be added or shortened, but not removed or extended. */
function validateDeadline(spec: Readonly<PodSpec>, was: Readonly<PodSpec>): readonly FieldError[] {
  const next = spec.activeDeadlineSeconds;
  const old = was.activeDeadlineSeconds;
  const path = 'spec.activeDeadlineSeconds';
  if (old === undefined) return [];
  if (next === undefined) {
    return [invalid(path, next, 'must not update from a positive integer to nil value')];
  }
  return next > old ? [invalid(path, next, 'must be less than or equal to previous value')] : [];
}

function validateTolerations(
  spec: Readonly<PodSpec>,
  was: Readonly<PodSpec>,
): readonly FieldError[] {
  // A toleration's identity, without tolerationSeconds, which may change.
  const bare = ({ key, operator, value, effect }: Toleration): string =>
    JSON.stringify([key, operator, value, effect]);
  const next = new Set(spec.tolerations?.map(bare));
  const kept = (was.tolerations ?? []).every((old) => next.has(bare(old)));
  if (kept) return [];
  const detail = 'existing toleration can not be modified except its tolerationSeconds';
  return [forbidden('spec.tolerations', detail)];
}
