// Evaluates ValidatingAdmissionPolicies for a request.

import { Budget } from '../../cel/budget.ts';
import type { Validation } from '../../kinds/admissionregistration/admission-kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { forbidden, isRefusal, type AdmissionRequest, type Refusal } from '../admission-request.ts';
import { evaluateExpression, POLICY_COST_LIMIT, valuesOf } from '../expression-run.ts';
import type { ExpressionDependencies } from '../expression-run.ts';
import { evaluateConditions } from '../match-conditions.ts';
import { convertedRequest } from '../presented-object.ts';
import { bindingMatches, type BoundValidation, type BindingMatch } from './bound-policy.ts';

const MESSAGE_LIMIT_BYTES = 5 * 1024;
const ANNOTATION_LIMIT_BYTES = 10 * 1024;
/** The maximum number of validation failures in one audit annotation. */
const FAILURES_LIMIT = 50;
const FAILURES = 'validation.policy.admission.k8s.io/validation_failure';

const CODES: Readonly<Record<string, number>> = { Forbidden: 403, RequestEntityTooLarge: 413 };

/** A validation that failed, or could not be evaluated. */
interface Failure {
  readonly message: string;
  readonly reason: string;
  readonly index: number;
}

interface Judged {
  readonly failures: readonly Failure[];
  readonly annotations: readonly (readonly [key: string, value: string])[];
}

export interface PolicyDependencies extends ExpressionDependencies {
  readonly view: Pick<ObjectView, 'get' | 'kinds' | 'list'>;
}

type Values = Readonly<Record<string, unknown>>;

/** The message for a failed validation: its messageExpression, its message, or the expression itself. */
function messageOf(
  policy: BoundValidation,
  { expression, message = '', messageExpression = '' }: Validation,
  values: Values,
  budget: Budget,
): string {
  if (messageExpression !== '') {
    const compiled = policy.compiled(messageExpression, ['string']);
    const outcome = evaluateExpression(compiled, messageExpression, values, budget);
    const text = outcome.ok && typeof outcome.value === 'string' ? outcome.value.trim() : '';
    if (text !== '' && !text.includes('\n') && Buffer.byteLength(text) <= MESSAGE_LIMIT_BYTES) {
      return text;
    }
  }
  return message.trim() === '' ? `failed expression: ${expression.trim()}` : message.trim();
}

async function evaluateBinding(
  ports: PolicyDependencies,
  policy: BoundValidation,
  given: AdmissionRequest,
  { form, param, problem }: BindingMatch,
): Promise<Judged> {
  const { spec, conditions, variables } = policy;
  /** An evaluation error counts as a failure, unless the policy's `failurePolicy` says otherwise. */
  const failed = (message: string, index = 0): readonly Failure[] =>
    spec.failurePolicy === 'Ignore' ? [] : [{ message, reason: 'Invalid', index }];
  if (problem !== undefined) return { failures: failed(problem), annotations: [] };
  const request = await convertedRequest(ports.convert, given, form);
  if (isRefusal(request)) return { failures: failed(request.message), annotations: [] };
  const values = valuesOf(ports, request, form, param);
  const isMeant = evaluateConditions(conditions, () => values);
  if (isMeant === false) return { failures: [], annotations: [] };
  if (isMeant !== true) return { failures: failed(isMeant.error), annotations: [] };
  const budget = new Budget(POLICY_COST_LIMIT);
  const all = variables.bind(values, budget);
  const failures = (spec.validations ?? []).flatMap((validation, index): readonly Failure[] => {
    const { expression, reason = 'Invalid' } = validation;
    const outcome = evaluateExpression(
      policy.compiled(expression, ['bool']),
      expression,
      all,
      budget,
    );
    if (!outcome.ok) return failed(outcome.error, index);
    if (outcome.value === true) return [];
    return [{ message: messageOf(policy, validation, all, budget), reason, index }];
  });
  const noted = annotationsOf(policy, all);
  return {
    failures: [...failures, ...noted.errors.flatMap((error) => failed(error))],
    annotations: noted.annotations,
  };
}

function annotationsOf(policy: BoundValidation, values: Values) {
  const budget = new Budget(POLICY_COST_LIMIT);
  const annotations: (readonly [string, string])[] = [];
  const errors: string[] = [];
  for (const { key, valueExpression } of policy.spec.auditAnnotations ?? []) {
    const compiled = policy.compiled(valueExpression, ['string', 'null']);
    const outcome = evaluateExpression(compiled, valueExpression, values, budget);
    if (!outcome.ok) errors.push(outcome.error);
    else if (typeof outcome.value === 'string' && outcome.value.trim() !== '') {
      const text = Buffer.from(outcome.value.trim()).subarray(0, ANNOTATION_LIMIT_BYTES).toString();
      annotations.push([`${policy.name}/${key}`, text]);
    }
  }
  return { annotations, errors };
}

interface Denied extends Failure {
  readonly policy: string;
  readonly binding: string;
}

/** Returns the first refusal. Other failures only add warnings and audit annotations. */
export async function evaluatePolicies(
  ports: PolicyDependencies,
  policies: readonly BoundValidation[],
  request: AdmissionRequest,
): Promise<Refusal | undefined> {
  const { observer } = request;
  const denied: Denied[] = [];
  const audited: object[] = [];
  for (const policy of policies) {
    const notes = new Map<string, Set<string>>();
    for (const meeting of bindingMatches(policy, request, ports.view)) {
      const { name: binding, spec } = meeting.binding;
      const actions = spec.validationActions ?? [];
      const { failures, annotations } = await evaluateBinding(ports, policy, request, meeting);
      for (const [key, value] of annotations) {
        notes.set(key, (notes.get(key) ?? new Set()).add(value));
      }
      for (const failure of failures) {
        const { message, index: expressionIndex } = failure;
        if (actions.includes('Deny') || meeting.problem !== undefined) {
          denied.push({ ...failure, policy: policy.name, binding });
        }
        if (actions.includes('Warn')) {
          observer.warn(
            `Validation failed for ValidatingAdmissionPolicy '${policy.name}' with binding '${binding}': ${message}`,
          );
        }
        if (actions.includes('Audit')) {
          const location = { policy: policy.name, binding, expressionIndex };
          audited.push({ message, ...location, validationActions: actions });
        }
      }
    }
    for (const [key, values] of notes) observer.annotate(key, [...values].join(', '));
  }
  if (audited.length > 0) {
    observer.annotate(FAILURES, JSON.stringify(audited.slice(0, FAILURES_LIMIT)));
  }
  return denied[0] === undefined ? undefined : refusalFor(request, denied[0]);
}

function refusalFor(
  request: AdmissionRequest,
  { policy, binding, message, reason }: Denied,
): Refusal {
  const why = `ValidatingAdmissionPolicy '${policy}' with binding '${binding}' denied request: ${message}`;
  const refusal = forbidden(request, why);
  const details = { ...refusal.details, causes: [{ message: why }] };
  return { ...refusal, reason, code: CODES[reason] ?? 422, details };
}
