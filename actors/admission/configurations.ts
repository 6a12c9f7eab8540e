// The zone's admission webhooks and policies, compiled once after each change. If there are none, a lookup only checks
// a flag.

import type { Webhook } from '../kinds/admissionregistration/admission-kinds.ts';
import { CONFIGURING } from '../objects/store/admission-record.ts';
import type { ObjectView } from '../objects/objects.ts';
import { compileConditions } from './match-conditions.ts';
import { boundPolicies } from './policies/bound-policy.ts';
import type { BoundMutation, BoundValidation } from './policies/bound-policy.ts';
import type { Hook } from './webhooks/webhook.ts';

export interface Configurations {
  readonly mutatingPolicies: readonly BoundMutation[];
  readonly mutatingWebhooks: readonly Hook[];
  readonly validatingPolicies: readonly BoundValidation[];
  readonly validatingWebhooks: readonly Hook[];
}

type Kind = 'MutatingWebhookConfiguration' | 'ValidatingWebhookConfiguration';

const hooksOf = (view: Pick<ObjectView, 'list'>, kind: Kind): readonly Hook[] =>
  view.list(kind).flatMap(({ metadata, webhooks = [] }) =>
    (webhooks as readonly Webhook[]).map((webhook) => ({
      id: `${kind}/${metadata.name}/${webhook.name}`,
      configuration: metadata.name,
      webhook,
      conditions: compileConditions(webhook.matchConditions, false),
      mayPatch: kind === 'MutatingWebhookConfiguration',
    })),
  );

/** Creates the cache of webhooks and policies, which watches the object view for the view's whole lifetime. */
export function createConfigurations(
  view: Pick<ObjectView, 'list' | 'watch'>,
): () => Configurations | undefined {
  let known: Configurations | undefined;
  let isOld = true;
  view.watch(CONFIGURING, () => (isOld = true));
  const read = (): Configurations | undefined => {
    if (CONFIGURING.every((kind) => view.list(kind).length === 0)) return undefined;
    return {
      mutatingPolicies: boundPolicies(
        view.list('MutatingAdmissionPolicy'),
        view.list('MutatingAdmissionPolicyBinding'),
        true,
      ),
      mutatingWebhooks: hooksOf(view, 'MutatingWebhookConfiguration'),
      validatingPolicies: boundPolicies(
        view.list('ValidatingAdmissionPolicy'),
        view.list('ValidatingAdmissionPolicyBinding'),
        false,
      ),
      validatingWebhooks: hooksOf(view, 'ValidatingWebhookConfiguration'),
    };
  };
  return () => {
    if (!isOld) return known;
    isOld = false;
    return (known = read());
  };
}
