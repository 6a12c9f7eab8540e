// API approval: a CustomResourceDefinition in a Kubernetes group must link to its approval, or declare itself
// unapproved.

import type { CustomResourceDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import type { Condition } from '../meta/conditions.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';

type Definition = Readonly<CustomResourceDefinition>;

const ANNOTATION = 'api-approved.kubernetes.io';
const PROTECTED = /(^|\.)(k8s|kubernetes)\.io$/;
const SEE = 'see https://github.com/kubernetes/enhancements/pull/1111';
const MUST = `protected groups must have approval annotation "${ANNOTATION}"`;

interface Approval {
  readonly reason:
    | 'MissingAnnotation'
    | 'UnapprovedAnnotation'
    | 'ApprovedAnnotation'
    | 'InvalidAnnotation';
  readonly message: string;
}

const isAddress = (text: string): boolean => URL.canParse(text) && new URL(text).host !== '';

function approvalOf({ metadata }: Definition): Approval {
  const annotation = metadata?.annotations?.[ANNOTATION] ?? '';
  if (annotation === '') return { reason: 'MissingAnnotation', message: `${MUST}, ${SEE}` };
  if (annotation.startsWith('unapproved')) {
    return {
      reason: 'UnapprovedAnnotation',
      message: `not approved: ${JSON.stringify(annotation)}`,
    };
  }
  return isAddress(annotation)
    ? { reason: 'ApprovedAnnotation', message: `approved in ${annotation}` }
    : {
        reason: 'InvalidAnnotation',
        message: `${MUST} with either a URL or a reason starting with "unapproved", ${SEE}`,
      };
}

const isProtected = ({ spec }: Definition): boolean => PROTECTED.test(spec.group);

/** An update that leaves the approval unchanged is accepted. */
export function approvalErrors(
  next: Definition,
  old: Definition | undefined,
): readonly FieldError[] {
  if (!isProtected(next)) return [];
  const { reason, message } = approvalOf(next);
  if (old !== undefined && approvalOf(old).reason === reason) return [];
  const at = `metadata.annotations[${ANNOTATION}]`;
  if (reason === 'MissingAnnotation') return [required(at, message)];
  const annotation = next.metadata?.annotations?.[ANNOTATION];
  return reason === 'InvalidAnnotation' ? [invalid(at, annotation, message)] : [];
}

/** The approval condition; undefined for groups that need no approval. */
export function approvalCondition(definition: Definition): Condition | undefined {
  if (!isProtected(definition)) return undefined;
  const { reason, message } = approvalOf(definition);
  const status = reason === 'ApprovedAnnotation' ? 'True' : 'False';
  return { type: 'KubernetesAPIApprovalPolicyConformant', status, reason, message };
}
