// The types of webhook configurations, admission policies and their bindings. The published declarations lack some of
// their fields.

import type { Condition, LabelSelector, ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';

export const ADMISSION_GROUP = 'admissionregistration.k8s.io';

type Text = string | undefined;

/** The requests that a rule matches. `*` matches everything. */
export interface AdmissionRule {
  operations?: string[];
  apiGroups?: string[];
  apiVersions?: string[];
  /** Such as `pods`, `pods/exec`, `pods/*` or `*`. */
  resources?: string[];
  resourceNames?: string[];
  scope?: string;
}

export interface MatchCondition {
  name: string;
  expression: string;
}

export interface ServiceReference {
  namespace: string;
  name: string;
  path?: string;
  port?: number;
}

export interface WebhookClientConfig {
  url?: string;
  service?: ServiceReference;
  /** PEM as base64. */
  caBundle?: string;
}

export interface Webhook {
  name: string;
  clientConfig: WebhookClientConfig;
  rules?: AdmissionRule[];
  failurePolicy?: string;
  matchPolicy?: string;
  namespaceSelector?: LabelSelector;
  objectSelector?: LabelSelector;
  sideEffects: string;
  timeoutSeconds?: number;
  admissionReviewVersions: string[];
  matchConditions?: MatchCondition[];
  /** Only for mutating webhooks. */
  reinvocationPolicy?: string;
}

export interface WebhookConfiguration<K extends string = string> {
  apiVersion?: 'admissionregistration.k8s.io/v1';
  kind?: K;
  metadata?: ObjectMeta;
  webhooks?: Webhook[];
}
export type MutatingWebhookConfiguration = WebhookConfiguration<'MutatingWebhookConfiguration'>;
export type ValidatingWebhookConfiguration = WebhookConfiguration<'ValidatingWebhookConfiguration'>;

export interface MatchResources {
  resourceRules?: AdmissionRule[];
  excludeResourceRules?: AdmissionRule[];
  matchPolicy?: string;
  namespaceSelector?: LabelSelector;
  objectSelector?: LabelSelector;
}

export interface ParamKind {
  apiVersion?: string;
  kind?: string;
}

export interface ParamRef {
  name?: string;
  namespace?: string;
  selector?: LabelSelector;
  parameterNotFoundAction?: string;
}

export interface PolicyVariable {
  name: string;
  expression: string;
}

/** The fields that validating and mutating policies share. */
export interface PolicySpec {
  paramKind?: ParamKind;
  matchConstraints?: MatchResources;
  matchConditions?: MatchCondition[];
  variables?: PolicyVariable[];
  failurePolicy?: string;
}

export interface Validation {
  expression: string;
  message?: string;
  messageExpression?: string;
  reason?: string;
}

export interface AuditAnnotation {
  key: string;
  valueExpression: string;
}

export interface ValidatingPolicySpec extends PolicySpec {
  validations?: Validation[];
  auditAnnotations?: AuditAnnotation[];
}

export interface Mutation {
  patchType: string;
  applyConfiguration?: { expression?: string };
  jsonPatch?: { expression?: string };
}

export interface MutatingPolicySpec extends PolicySpec {
  mutations?: Mutation[];
  reinvocationPolicy?: string;
}

export interface ExpressionWarning {
  fieldRef: string;
  warning: string;
}

export interface ValidatingAdmissionPolicy {
  apiVersion?: 'admissionregistration.k8s.io/v1';
  kind?: 'ValidatingAdmissionPolicy';
  metadata?: ObjectMeta;
  spec?: ValidatingPolicySpec;
  status?: {
    observedGeneration?: number;
    typeChecking?: { expressionWarnings?: ExpressionWarning[] };
    conditions?: Condition[];
  };
}

export interface MutatingAdmissionPolicy {
  apiVersion?: 'admissionregistration.k8s.io/v1';
  kind?: 'MutatingAdmissionPolicy';
  metadata?: ObjectMeta;
  spec?: MutatingPolicySpec;
}

export interface BindingSpec {
  policyName?: string;
  paramRef?: ParamRef;
  matchResources?: MatchResources;
  /** Only for validating policies. */
  validationActions?: string[];
}

export interface PolicyBinding<K extends string = string> {
  apiVersion?: 'admissionregistration.k8s.io/v1';
  kind?: K;
  metadata?: ObjectMeta;
  spec?: BindingSpec;
}
export type ValidatingAdmissionPolicyBinding = PolicyBinding<'ValidatingAdmissionPolicyBinding'>;
export type MutatingAdmissionPolicyBinding = PolicyBinding<'MutatingAdmissionPolicyBinding'>;

/** Whether a field is set and not empty. */
export const isNonEmpty = (text: Text): text is string => text !== undefined && text !== '';
