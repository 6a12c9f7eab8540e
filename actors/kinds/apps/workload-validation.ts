// Validates the fields that all workloads have: the selector, the number of replicas and the pod template.

import type { PodSpec, PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import { forbidden, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import {
  notNegative,
  unchanged,
  validateLabels,
  validateLabelSelector,
} from '../rules/field-rules.ts';
import { listHas } from '../values/first-index.ts';
import { matchesLabels, selectorOf } from '../values/label-selectors.ts';
import { validateAnnotations } from '../rules/meta-validation.ts';
import { validatePodSpec } from '../pod/pod-spec-validation.ts';

interface WorkloadSpec {
  readonly replicas?: number;
  readonly minReadySeconds?: number;
  readonly selector: LabelSelector;
  readonly template?: PodTemplateSpec;
}

type WorkloadKind = 'DaemonSet' | 'Deployment' | 'ReplicaSet' | 'StatefulSet';

/** `claims` are the names of volumes that each pod has besides those in its template. */
export function validateWorkload(
  spec: WorkloadSpec | undefined,
  kind: WorkloadKind,
  claims: readonly string[] = [],
): readonly FieldError[] {
  return [
    ...notNegative('spec.replicas', spec?.replicas),
    ...notNegative('spec.minReadySeconds', spec?.minReadySeconds),
    ...validateSelector(spec?.selector, kind),
    ...validateTemplate(spec?.template, spec?.selector, kind, claims),
  ];
}

function validateSelector(
  selector: LabelSelector | undefined,
  kind: string,
): readonly FieldError[] {
  if (selector === undefined) return [required('spec.selector')];
  const errors = validateLabelSelector('spec.selector', selector);
  if (errors.length > 0 || (selectorOf(selector) ?? []).length > 0) return errors;
  const detail = `empty selector is invalid for ${kind.toLowerCase()}`;
  return [invalid('spec.selector', selector, detail)];
}

function validateTemplate(
  template: PodTemplateSpec | undefined,
  selector: LabelSelector | undefined,
  kind: WorkloadKind,
  claims: readonly string[],
): readonly FieldError[] {
  const errors = [...validatePodTemplate(template, selector, 'spec.template', claims)];
  const spec = template?.spec;
  if (spec?.restartPolicy !== undefined && ['Never', 'OnFailure'].includes(spec.restartPolicy)) {
    const path = 'spec.template.spec.restartPolicy';
    errors.push(notSupported(path, spec.restartPolicy, ['Always']));
  }
  if (spec?.activeDeadlineSeconds !== undefined) {
    const path = 'spec.template.spec.activeDeadlineSeconds';
    // A Deployment's pods belong to its ReplicaSets.
    const owner = kind === 'Deployment' ? 'ReplicaSet' : kind;
    errors.push(forbidden(path, `activeDeadlineSeconds in ${owner} is not Supported`));
  }
  return errors;
}

/** Validates a pod template. If there is a selector, it must match the template's labels. */
export function validatePodTemplate(
  template: PodTemplateSpec | undefined,
  selector: LabelSelector | undefined,
  path: string,
  claims: readonly string[] = [],
): readonly FieldError[] {
  if (template === undefined) return [required(path)];
  const { metadata, spec } = template;
  const errors = [
    ...validateLabels(`${path}.metadata.labels`, metadata?.labels),
    ...validateAnnotations(`${path}.metadata.annotations`, metadata?.annotations),
    ...validatePodSpec(withClaims(spec, claims), `${path}.spec`),
  ];
  if ((spec?.ephemeralContainers ?? []).length > 0) {
    const detail = 'ephemeral containers not allowed in pod template';
    errors.push(forbidden(`${path}.spec.ephemeralContainers`, detail));
  }
  if (selector !== undefined && !matchesLabels(selectorOf(selector), metadata?.labels)) {
    const detail = '`selector` does not match template `labels`';
    errors.push(invalid(`${path}.metadata.labels`, metadata?.labels ?? null, detail));
  }
  return errors;
}

/** Replaces each volume that has the name of a claim template by a volume for that claim. */
function withClaims(spec: PodSpec | undefined, claims: readonly string[]): PodSpec | undefined {
  if (spec === undefined || claims.length === 0) return spec;
  const others = (spec.volumes ?? []).filter(({ name }) => !listHas(claims, name));
  return { ...spec, volumes: [...others, ...claims.map((name) => ({ name, emptyDir: {} }))] };
}

interface Workload {
  readonly spec?: WorkloadSpec;
}

/** The selector cannot change, since existing pods would lose their owner. */
export const validateSelectorUnchanged = (next: Workload, old: Workload): readonly FieldError[] =>
  unchanged('spec.selector', next.spec?.selector, old.spec?.selector);
