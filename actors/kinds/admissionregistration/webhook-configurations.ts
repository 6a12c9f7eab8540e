// MutatingWebhookConfiguration and ValidatingWebhookConfiguration: admission webhooks, which are called before a write.

import { ageColumn, column, nameColumn } from '../columns.ts';
import type { KindDefinition } from '../kind-definition.ts';
import type { KindNames } from '../kinds.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ADMISSION_GROUP } from './admission-kinds.ts';
import type { AdmissionRule, MatchResources, Webhook } from './admission-kinds.ts';
import { validateWebhooks } from './webhook-validation.ts';

const DEFAULT_TIMEOUT_SECONDS = 10;

/** The names of a kind of this group. */
export const admissionNames = <K extends string>(kind: K): KindNames & { readonly kind: K } => ({
  kind,
  group: ADMISSION_GROUP,
  version: 'v1',
  plural: kind.toLowerCase().replace(/y$/, 'ie') + 's',
  singular: kind.toLowerCase(),
  shortNames: [],
  categories: ['api-extensions'],
  namespaced: false,
});

export const setRuleDefaults = (rules: readonly AdmissionRule[] | undefined): void => {
  for (const rule of rules ?? []) rule.scope ??= '*';
};

/** Sets the defaults of the match fields that webhooks and policies share. */
export function setMatchDefaults(
  match: Pick<MatchResources, 'matchPolicy' | 'namespaceSelector' | 'objectSelector'>,
): void {
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
}

function setWebhookDefaults(webhook: Webhook): void {
  webhook.failurePolicy ??= 'Fail';
  webhook.timeoutSeconds ??= DEFAULT_TIMEOUT_SECONDS;
  setMatchDefaults(webhook);
  setRuleDefaults(webhook.rules);
  const { service } = webhook.clientConfig ?? {};
  if (service !== undefined) service.port ??= 443;
}

type Kind = 'MutatingWebhookConfiguration' | 'ValidatingWebhookConfiguration';

const configurationKind = (kind: Kind): KindDefinition<Kind> => ({
  names: admissionNames(kind),
  schema: `admissionregistration.v1.${kind}`,
  subresources: [],
  columns: [
    nameColumn(),
    column(
      'Webhooks',
      'The number of webhooks.',
      ({ webhooks = [] }) => webhooks.length,
      'integer',
    ),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: ({ webhooks = [] }) => {
      for (const webhook of webhooks) {
        setWebhookDefaults(webhook);
        if (kind === 'MutatingWebhookConfiguration') webhook.reinvocationPolicy ??= 'Never';
      }
    },
    validate: validateWebhooks,
    validateUpdate: () => [],
    hasStatus: false,
    countsGenerations: true,
    needsRevision: true,
  },
});

export const mutatingWebhookConfigurationKind = configurationKind(
  'MutatingWebhookConfiguration',
) as KindDefinition<'MutatingWebhookConfiguration'>;
export const validatingWebhookConfigurationKind = configurationKind(
  'ValidatingWebhookConfiguration',
) as KindDefinition<'ValidatingWebhookConfiguration'>;
