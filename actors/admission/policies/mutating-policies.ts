// Applies MutatingAdmissionPolicies to an object.

import { BuiltObject } from '../../cel/built-object.ts';
import { Budget } from '../../cel/budget.ts';
import { jsonOf } from '../../cel/json-of.ts';
import { checkObjectNames } from '../../cel/library/mutations.ts';
import { List, type Value } from '../../cel/values.ts';
import type { Mutation } from '../../kinds/admissionregistration/admission-kinds.ts';
import { PATCH_TYPES } from '../../kinds/admissionregistration/policy-validation.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { forbidden, isRefusal, type AdmissionRequest, type Refusal } from '../admission-request.ts';
import type { ChangeRules } from '../change-rules.ts';
import { evaluateExpression, POLICY_COST_LIMIT, valuesOf } from '../expression-run.ts';
import { evaluateConditions } from '../match-conditions.ts';
import type { Mutator } from '../mutation-rounds.ts';
import { convertedBack, convertedRequest, shown, taken } from '../presented-object.ts';
import { bindingMatches, type BoundMutation, type BindingMatch } from './bound-policy.ts';
import type { PolicyDependencies } from './validating-policies.ts';

export interface MutatingDependencies extends PolicyDependencies {
  readonly changes: ChangeRules;
}

export const policyMutator = (ports: MutatingDependencies, policy: BoundMutation): Mutator => ({
  id: `policy/${policy.name}`,
  repeats: policy.spec.reinvocationPolicy === 'IfNeeded',
  mutate: (request) => mutatedByAll(ports, policy, request),
});

/** Applies the policy once for each matching binding and each of the binding's parameters. */
async function mutatedByAll(
  ports: MutatingDependencies,
  policy: BoundMutation,
  request: AdmissionRequest,
): Promise<KubernetesObject | Refusal | undefined> {
  let object: KubernetesObject | undefined;
  for (const meeting of bindingMatches(policy, request, ports.view)) {
    const now = { ...request, object: object ?? request.object };
    const seen = await convertedRequest(ports.convert, now, meeting.form);
    const next = isRefusal(seen) ? seen : mutated(ports, policy, meeting, seen);
    if (next === undefined) continue;
    const back = isRefusal(next) ? next : await convertedBack(ports.convert, request, next);
    if (isRefusal(back)) return back;
    object = back;
  }
  return object;
}

function mutated(
  ports: MutatingDependencies,
  policy: BoundMutation,
  meeting: BindingMatch,
  request: AdmissionRequest,
): KubernetesObject | Refusal | undefined {
  const { spec, name, conditions } = policy;
  const failed = (why: string): Refusal | undefined => {
    if (spec.failurePolicy === 'Ignore') return undefined;
    const message = `policy '${name}' with binding '${meeting.binding.name}' denied request: ${why}`;
    const details = { ...forbidden(request, '').details, causes: [{ message }] };
    return { code: 403, reason: 'Invalid', message, details };
  };
  if (meeting.problem !== undefined) return failed(meeting.problem);
  const { form, param } = meeting;
  const isMeant = evaluateConditions(conditions, () => valuesOf(ports, request, form, param));
  if (isMeant === false) return undefined;
  if (isMeant !== true) return failed(isMeant.error);
  let object = request.object;
  for (const mutation of spec.mutations ?? []) {
    if (object === undefined) break;
    try {
      const now = { ...request, object };
      object = taken(request, form, changed(ports, policy, meeting, now, mutation));
    } catch (error) {
      const refusal = failed((error as Error).message);
      if (refusal !== undefined) return refusal;
    }
  }
  return object;
}

/** The object after one mutation, in the version that the policy sees. Throws an error that says what is wrong. */
function changed(
  ports: MutatingDependencies,
  policy: BoundMutation,
  { form, param }: BindingMatch,
  request: AdmissionRequest,
  { patchType, applyConfiguration, jsonPatch }: Mutation,
): unknown {
  const text = (applyConfiguration ?? jsonPatch)?.expression?.trim() ?? '';
  const { gives } = PATCH_TYPES[patchType as keyof typeof PATCH_TYPES];
  const budget = new Budget(POLICY_COST_LIMIT);
  const values = policy.variables.bind(valuesOf(ports, request, form, param), budget);
  const outcome = evaluateExpression(policy.compiled(text, [gives]), text, values, budget);
  if (!outcome.ok) throw new Error(outcome.error);
  const target = shown(request, form, request.object)!;
  checkNames(outcome.value);
  const made = jsonOf(outcome.value);
  return patchType === 'ApplyConfiguration'
    ? ports.changes.merge(form, target, made as object)
    : patched(ports.changes, target, made as readonly Operation[]);
}

/** A CEL object type must be used in the field that it is named after. A patch may begin anywhere in the object. */
function checkNames(made: Value): void {
  if (!(made instanceof List)) return checkObjectNames(made);
  for (const operation of made.toArray()) {
    const value = (operation as BuiltObject).find('value');
    if (value instanceof BuiltObject) checkObjectNames(value, value.type.name);
  }
}

interface Operation {
  readonly op: string;
}

/** Applies a JSON patch. A failed `test` operation is not an error: the object is left unchanged. */
function patched(
  { jsonPatch }: ChangeRules,
  target: object,
  operations: readonly Operation[],
): unknown {
  let now: unknown = target;
  for (const operation of operations) {
    try {
      now = jsonPatch(now, [operation]);
    } catch (error) {
      if (operation.op === 'test') return target;
      throw new Error(`JSON Patch: ${(error as Error).message}`, { cause: error });
    }
  }
  return now;
}
