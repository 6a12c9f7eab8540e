// Validates a ReplicationController.

import type { PodTemplateSpec, ReplicationController } from 'kubernetes-types/core/v1.d.ts';
import { forbidden, invalid, notSupported, required } from '../rules/field-errors.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { notNegative } from '../rules/field-rules.ts';
import { matchesLabels, selectorOfLabels, type Selector } from '../values/label-selectors.ts';
import { validatePodTemplate } from '../apps/workload-validation.ts';

type Errors = readonly FieldError[];

export function validateReplicationController({ spec }: Readonly<ReplicationController>): Errors {
  const selector = selectorOfLabels(spec?.selector);
  return [
    ...notNegative('spec.replicas', spec?.replicas),
    ...notNegative('spec.minReadySeconds', spec?.minReadySeconds),
    ...(selector === undefined ? [required('spec.selector')] : []),
    ...(spec?.template === undefined
      ? [required('spec.template')]
      : validateTemplate(spec.template, selector)),
  ];
}

function validateTemplate(template: PodTemplateSpec, selector: Selector | undefined): Errors {
  const path = 'spec.template';
  const { metadata, spec } = template;
  const errors = [...validatePodTemplate(template, undefined, path)];
  if (selector !== undefined && !matchesLabels(selector, metadata?.labels)) {
    const detail = '`selector` does not match template `labels`';
    errors.push(invalid(`${path}.metadata.labels`, metadata?.labels ?? null, detail));
  }
  if (spec?.restartPolicy !== undefined && ['Never', 'OnFailure'].includes(spec.restartPolicy)) {
    errors.push(notSupported(`${path}.spec.restartPolicy`, spec.restartPolicy, ['Always']));
  }
  if (spec?.activeDeadlineSeconds !== undefined) {
    const detail = 'activeDeadlineSeconds in ReplicationController is not Supported';
    errors.push(forbidden(`${path}.spec.activeDeadlineSeconds`, detail));
  }
  return errors;
}
