// Generates the selector of a Job from its uid, so that it matches no other Job's pods.

import type { Job } from 'kubernetes-types/batch/v1.d.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import { matchesLabels, selectorOf } from '../values/label-selectors.ts';

const CONTROLLER_UID = 'batch.kubernetes.io/controller-uid';
const JOB_NAME = 'batch.kubernetes.io/job-name';
const OLD_CONTROLLER_UID = 'controller-uid';
const OLD_JOB_NAME = 'job-name';

/**
 * Gives a Job without labels the labels of its template. Both share one object, so that the defaulting can be detected
 * later.
 */
export function copyTemplateLabels({ metadata, spec }: Job): void {
  const labels = spec?.template?.metadata?.labels;
  if (metadata === undefined || labels === undefined) return;
  if (Object.keys(metadata.labels ?? {}).length === 0) metadata.labels = labels;
}

/** Generates labels for the pods and the selector that matches them, unless the user set them. */
export function generateSelector({ metadata, spec }: Job): void {
  if (spec?.template === undefined || metadata === undefined) return;
  const { uid = '', name = '' } = metadata;
  const template = (spec.template.metadata ??= {});
  const given = template.labels;
  const isCopied = metadata.labels === undefined || metadata.labels === given;
  template.labels = {
    [OLD_JOB_NAME]: name,
    [JOB_NAME]: name,
    [OLD_CONTROLLER_UID]: uid,
    [CONTROLLER_UID]: uid,
    ...given,
  };
  if (isCopied) metadata.labels = { ...template.labels };
  const selector = (spec.selector ??= {});
  selector.matchLabels = { [CONTROLLER_UID]: uid, ...selector.matchLabels };
}

/** Checks that the Job has a selector, and that a generated selector has the expected value. */
export function validateGeneratedSelector({
  metadata,
  spec,
}: Readonly<Job>): readonly FieldError[] {
  if (spec === undefined) return [];
  if (spec.selector === undefined) return [required('spec.selector')];
  if (spec.manualSelector === true) return [];
  const { uid = '', name = '' } = metadata ?? {};
  const labels = spec.template?.metadata?.labels ?? {};
  const wanted = {
    [OLD_CONTROLLER_UID]: uid,
    [CONTROLLER_UID]: uid,
    [OLD_JOB_NAME]: name,
    [JOB_NAME]: name,
  };
  const errors = Object.entries(wanted).flatMap(([key, value]) => {
    const path = `spec.template.metadata.labels[${key}]`;
    if (labels[key] === value) return [];
    const detail = `must be '${value}'`;
    return [labels[key] === undefined ? required(path, detail) : invalid(path, labels, detail)];
  });
  return matchesLabels(selectorOf(spec.selector), wanted)
    ? errors
    : [...errors, invalid('spec.selector', spec.selector, '`selector` not auto-generated')];
}
