// Wraps a mutating webhook as a mutator for the mutation rounds.

import type { KubernetesObject } from '../../kinds/kinds.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import { internalError, isRefusal, type Refusal } from '../admission-request.ts';
import type { ChangeRules } from '../change-rules.ts';
import type { Mutator } from '../mutation-rounds.ts';
import { convertedBack, shown, taken } from '../presented-object.ts';
import {
  callHook,
  matchOf,
  type WebhookMatch,
  type Hook,
  type WebhookDependencies,
} from './webhook.ts';

export interface MutatingWebhookDependencies extends WebhookDependencies {
  readonly changes: ChangeRules;
}

export const webhookMutator = (ports: MutatingWebhookDependencies, hook: Hook): Mutator => ({
  id: hook.id,
  repeats: hook.webhook.reinvocationPolicy === 'IfNeeded',
  mutate: async (request, position) => {
    const concern = await matchOf(ports, hook, request);
    if (concern === undefined || isRefusal(concern)) return concern;
    const { configuration, webhook } = hook;
    const result = await callHook(ports, hook, concern, position, ({ patch }) =>
      patchedBy(ports, webhook.name, concern, patch),
    );
    const isRefused = result !== undefined && isRefusal(result);
    const { object } = result === undefined || isRefused ? concern.request : result;
    const mutated = !sameValue(object, concern.request.object);
    const note = JSON.stringify({ configuration, webhook: webhook.name, mutated });
    request.observer.annotate(`mutation.webhook.admission.k8s.io/${position}`, note);
    if (isRefused) return result;
    return mutated ? convertedBack(ports.convert, request, object!) : request.object;
  },
});

function patchedBy(
  { changes }: MutatingWebhookDependencies,
  name: string,
  { request, form }: WebhookMatch,
  patch: unknown,
): { readonly object: KubernetesObject | undefined } | Refusal {
  const { object } = request;
  if (patch === undefined || (Array.isArray(patch) && patch.length === 0)) return { object };
  if (object === undefined) {
    const which = `admission webhook ${JSON.stringify(name)}`;
    return internalError(
      `${which} attempted to modify the object, which is not supported for this operation`,
    );
  }
  try {
    return { object: taken(request, form, changes.jsonPatch(shown(request, form, object), patch)) };
  } catch (error) {
    return internalError(
      `the patch of admission webhook ${JSON.stringify(name)} cannot be applied: ${(error as Error).message}`,
    );
  }
}
