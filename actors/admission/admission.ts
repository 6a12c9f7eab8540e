// The admission chain: runs webhooks and policies before every write, whoever makes it.
//
//   concerns? --no--> written, as if there were none
//      | yes
//   mutate --> the caller checks the object --> validate --> written

import type { KindId, KubernetesObject } from '../kinds/kinds.ts';
import { isConfiguring } from '../objects/store/admission-record.ts';
import type { ObjectView } from '../objects/objects.ts';
import type { AdmissionRequest, Refusal } from './admission-request.ts';
import type { ChangeRules } from './change-rules.ts';
import { createConfigurations } from './configurations.ts';
import { mutateInRounds, type Complete, type Mutator } from './mutation-rounds.ts';
import { bindingMatches } from './policies/bound-policy.ts';
import { policyMutator } from './policies/mutating-policies.ts';
import { evaluatePolicies } from './policies/validating-policies.ts';
import {
  concernsSecurity,
  checkPodSecurity,
  mayBeSecured,
  refuseByDefault,
} from './pod-security/pod-security.ts';
import { webhookMutator } from './webhooks/mutating-webhooks.ts';
import { callValidatingWebhooks } from './webhooks/validating-webhooks.ts';
import { webhookForm } from './request-match.ts';
import type { Hook, WebhookDependencies } from './webhooks/webhook.ts';

/** The total time for webhooks, across all attempts to write one object. */
export const ADMISSION_TIMEOUT_MS = 34_000;

export interface Admission {
  /** Whether any webhook or policy could match a write of this kind. Very cheap. */
  readonly isNeeded: (id: KindId) => boolean;
  /** Whether a webhook or policy matches this request. Costs one comparison per rule. */
  readonly concerns: (request: AdmissionRequest) => boolean;
  /** The object after all mutations, with its defaults; the same object if nothing mutates it. */
  readonly mutate: (
    request: AdmissionRequest,
    complete: Complete,
  ) => Promise<KubernetesObject | Refusal | undefined>;
  /** The refusal, if the object may not be written. */
  readonly validate: (request: AdmissionRequest) => Promise<Refusal | undefined>;
}

export interface AdmissionOptions extends WebhookDependencies {
  readonly view: Pick<ObjectView, 'get' | 'kinds' | 'list' | 'watch'>;
  readonly changes: ChangeRules;
  /** False until an upgraded zone has labelled the namespaces that need more than the default level. Default: true. */
  readonly hasDefaultLevel?: () => boolean;
}

export function createAdmissionChain(options: AdmissionOptions): Admission {
  const { view, hasDefaultLevel = (): boolean => true } = options;
  const configurations = createConfigurations(view);

  const defaultRefusal = (request: AdmissionRequest): Refusal | undefined => {
    const refusal = refuseByDefault(view, request);
    return refusal !== undefined && hasDefaultLevel() ? refusal : undefined;
  };

  const isAbout = (hook: Hook, request: AdmissionRequest): boolean =>
    webhookForm(hook.webhook, request, view) !== undefined;

  return {
    isNeeded: (id) => configurations() !== undefined || mayBeSecured(id),
    concerns: (request) => {
      const { id } = request.served;
      if (concernsSecurity(view, request) || defaultRefusal(request) !== undefined) return true;
      const known = configurations();
      // Webhook and policy configurations skip admission, so that a webhook or policy that refuses everything can be
      // deleted.
      if (known === undefined || isConfiguring(id)) return false;
      return (
        [...known.mutatingWebhooks, ...known.validatingWebhooks].some((hook) =>
          isAbout(hook, request),
        ) ||
        [...known.mutatingPolicies, ...known.validatingPolicies].some(
          (policy) => bindingMatches(policy, request, view).length > 0,
        )
      );
    },
    mutate: (request, complete) => {
      const { mutatingPolicies = [], mutatingWebhooks = [] } = configurations() ?? {};
      const mutators: readonly Mutator[] = [
        ...mutatingPolicies.map((policy) => policyMutator(options, policy)),
        ...mutatingWebhooks.map((hook) => webhookMutator(options, hook)),
      ];
      return mutateInRounds(mutators, request, complete);
    },
    validate: async (request) => {
      const { validatingPolicies = [], validatingWebhooks = [] } = configurations() ?? {};
      return (
        defaultRefusal(request) ??
        checkPodSecurity(view, request) ??
        (await evaluatePolicies(options, validatingPolicies, request)) ??
        (await callValidatingWebhooks(options, validatingWebhooks, request))
      );
    },
  };
}
