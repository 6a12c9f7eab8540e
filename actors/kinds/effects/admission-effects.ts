// Which component acts on each field of webhook configurations and admission policies.

import type { EffectTable } from './effects.ts';

const WEBHOOK =
  'admissionReviewVersions clientConfig failurePolicy matchConditions matchPolicy name namespaceSelector ' +
  'objectSelector rules timeoutSeconds';
const POLICY = 'failurePolicy matchConditions matchConstraints paramKind variables';
const RULE = 'apiGroups apiVersions operations resources scope';

const fields = {
  MutatingWebhookConfiguration: 'webhooks',
  ValidatingWebhookConfiguration: 'webhooks',
  MutatingWebhook: `${WEBHOOK} reinvocationPolicy`,
  ValidatingWebhook: WEBHOOK,
  WebhookClientConfig: 'caBundle service url',
  ServiceReference: 'name namespace path port',
  RuleWithOperations: RULE,
  NamedRuleWithOperations: `${RULE} resourceNames`,
  MatchCondition: 'expression name',
  MatchResources: 'excludeResourceRules matchPolicy namespaceSelector objectSelector resourceRules',
  ValidatingAdmissionPolicy: 'spec',
  ValidatingAdmissionPolicySpec: `${POLICY} auditAnnotations validations`,
  Validation: 'expression message messageExpression reason',
  AuditAnnotation: 'key valueExpression',
  Variable: 'expression name',
  ParamKind: 'apiVersion kind',
  ParamRef: 'name namespace parameterNotFoundAction selector',
  MutatingAdmissionPolicy: 'spec',
  MutatingAdmissionPolicySpec: `${POLICY} mutations reinvocationPolicy`,
  Mutation: 'applyConfiguration jsonPatch patchType',
  ApplyConfiguration: 'expression',
  JSONPatch: 'expression',
  ValidatingAdmissionPolicyBinding: 'spec',
  ValidatingAdmissionPolicyBindingSpec: 'matchResources paramRef policyName validationActions',
  MutatingAdmissionPolicyBinding: 'spec',
  MutatingAdmissionPolicyBindingSpec: 'matchResources paramRef policyName',
};

export const ADMISSION_EFFECTS: EffectTable = Object.fromEntries(
  Object.entries(fields).map(([name, names]) => [
    `admissionregistration.v1.${name}`,
    { admission: names, ...(name.endsWith('Webhook') && { kinds: 'sideEffects' }) },
  ]),
);
