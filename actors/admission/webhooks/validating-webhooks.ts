// Calls all validating webhooks concurrently.

import { isRefusal, type AdmissionRequest, type Refusal } from '../admission-request.ts';
import {
  callHook,
  matchOf,
  type WebhookMatch,
  type Hook,
  type WebhookDependencies,
} from './webhook.ts';

/** Returns the refusal of the first webhook that refuses. */
export async function callValidatingWebhooks(
  ports: WebhookDependencies,
  hooks: readonly Hook[],
  request: AdmissionRequest,
): Promise<Refusal | undefined> {
  const concerned: (readonly [Hook, WebhookMatch])[] = [];
  for (const hook of hooks) {
    const concern = await matchOf(ports, hook, request);
    if (concern === undefined) continue;
    if (isRefusal(concern)) return concern;
    concerned.push([hook, concern]);
  }
  const results = await Promise.all(
    concerned.map(([hook, concern], index) =>
      callHook(ports, hook, concern, `round_0_index_${index}`, (result) => result),
    ),
  );
  return results.find((result): result is Refusal => result !== undefined && isRefusal(result));
}
