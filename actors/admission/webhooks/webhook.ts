// Calls one webhook for one request, and applies its `failurePolicy` if the call fails.

import { randomUuid } from '../../../runtime/index.ts';
import type { Clock, Logger, Random, Result } from '../../../runtime/index.ts';
import type { Webhook } from '../../kinds/admissionregistration/admission-kinds.ts';
import type { ServedKind } from '../../kinds/served-kinds.ts';
import type { ServiceResponse } from '../../objects/routing/services/service-client.ts';
import { forbidden, internalError, isRefusal } from '../admission-request.ts';
import type { AdmissionRequest, Refusal } from '../admission-request.ts';
import { valuesOf, type ExpressionDependencies } from '../expression-run.ts';
import { evaluateConditions, type Condition } from '../match-conditions.ts';
import { webhookForm } from '../request-match.ts';
import { convertedRequest } from '../presented-object.ts';
import { readReview, refusalOf, reviewOf, type WebhookResponse } from './admission-review.ts';
import type { CallOutcome, WebhookCall } from './webhook-call.ts';
import { addressOf, type CallWebhook } from './webhook-client.ts';

/** A webhook of a configuration. */
export interface Hook {
  /** Unique among all webhooks. */
  readonly id: string;
  readonly configuration: string;
  readonly webhook: Webhook;
  readonly conditions: readonly Condition[];
  /** Whether the webhook is a mutating one. */
  readonly mayPatch: boolean;
}

export interface WebhookDependencies extends ExpressionDependencies {
  readonly askWebhook: CallWebhook;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Called with the outcome of each call. */
  readonly onCall?: ((call: WebhookCall) => void) | undefined;
}

/** An admission request, with the version of the kind in which the matching webhook receives it. */
export interface WebhookMatch {
  readonly form: ServedKind;
  readonly request: AdmissionRequest;
}

/** Undefined if the webhook does not match the request. */
export async function matchOf(
  ports: ExpressionDependencies,
  { webhook, conditions }: Hook,
  given: AdmissionRequest,
): Promise<WebhookMatch | Refusal | undefined> {
  const form = webhookForm(webhook, given, ports.view);
  if (form === undefined) return undefined;
  const request = await convertedRequest(ports.convert, given, form);
  if (isRefusal(request)) return request;
  const verdict = evaluateConditions(conditions, () => valuesOf(ports, request, form));
  if (verdict === true) return { form, request };
  if (verdict === false || webhook.failurePolicy === 'Ignore') return undefined;
  return forbidden(request, verdict.error);
}

/**
 * Calls the webhook and passes its response to `take`. Returns undefined if the call failed and `failurePolicy` is
 * `Ignore`.
 */
export async function callHook<T extends object>(
  ports: WebhookDependencies,
  hook: Hook,
  { request, form }: WebhookMatch,
  index: string,
  take: (response: WebhookResponse) => T | Refusal,
): Promise<T | Refusal | undefined> {
  const { id, webhook, mayPatch } = hook;
  const { name, failurePolicy } = webhook;
  const isIgnored = failurePolicy === 'Ignore';
  const { operation, observer } = request;
  const askedMs = ports.clock.monotonicMs();
  const report = (outcome: CallOutcome): void => {
    const seconds = (ports.clock.monotonicMs() - askedMs) / 1_000;
    ports.onCall?.({ id, name, mayPatch, isIgnored, operation, seconds, outcome });
  };
  const response = await responseOf(ports, hook, request, form);
  if ('why' in response) {
    report({ type: 'failed', ...response });
    const why = `failed calling webhook ${JSON.stringify(name)}: ${response.why}`;
    ports.log.warn(isIgnored ? 'a webhook failed and is ignored' : 'a webhook failed', { why });
    if (!isIgnored) return internalError(why);
    const which = mayPatch ? 'mutation' : 'validating';
    observer.annotate(`failed-open.${which}.webhook.admission.k8s.io/${index}`, name);
    return undefined;
  }
  for (const [key, value] of Object.entries(response.annotations)) {
    observer.annotate(`${name}/${key}`, value);
  }
  response.warnings.forEach(observer.warn);
  if (!response.isAllowed) {
    const refusal = refusalOf(name, response.result);
    report({ type: 'denied', code: refusal.code });
    return refusal;
  }
  const taken = take(response);
  report({ type: isRefusal(taken) ? 'unusable' : 'allowed' });
  return taken;
}

/** Why the call failed. */
interface Failure {
  /** The status with which the server responded, or else the status for an unavailable server. */
  readonly code: number;
  readonly why: string;
}

const UNAVAILABLE = 503;

async function responseOf(
  { askWebhook, clock, random }: WebhookDependencies,
  { id, webhook, mayPatch }: Hook,
  request: AdmissionRequest,
  form: ServedKind,
): Promise<WebhookResponse | Failure> {
  const { clientConfig: client, timeoutSeconds = 10, admissionReviewVersions } = webhook;
  const version = admissionReviewVersions.find((one) => one === 'v1' || one === 'v1beta1') ?? 'v1';
  const leftMs = request.untilMs - clock.monotonicMs();
  if (leftMs <= 0) {
    return { code: UNAVAILABLE, why: 'request did not complete within requested timeout' };
  }
  const timeoutMs = Math.min(timeoutSeconds * 1_000, leftMs);
  const uid = randomUuid(random);
  request.observer.waits();
  const body = reviewOf(request, form, version, uid);
  const answered = await askWebhook({ id, client, body, timeoutMs });
  const failure = describeFailure(answered);
  if (failure !== undefined) {
    const post = `Post ${JSON.stringify(addressOf(client, timeoutMs).href)}`;
    const code = answered.ok ? answered.value.status : UNAVAILABLE;
    return { code, why: `failed to call webhook: ${post}: ${failure}` };
  }
  try {
    const { value } = answered as Extract<typeof answered, { ok: true }>;
    return readReview(value.body.toString(), { version, uid, mayPatch });
  } catch (error) {
    const why = `received invalid webhook response: ${(error as Error).message}`;
    return { code: UNAVAILABLE, why };
  }
}

/** The maximum number of characters of an invalid response to quote in a message. */
const QUOTED_LENGTH_LIMIT = 256;

function describeFailure(answered: Result<ServiceResponse>): string | undefined {
  if (!answered.ok) {
    const { code, message } = answered.error;
    // Clients match on Go's wording for a timeout.
    return code === 'timeout' ? `context deadline exceeded: ${message}` : message;
  }
  const { status, body } = answered.value;
  if (status >= 200 && status < 300) return undefined;
  const quoted = JSON.stringify(body.toString().slice(0, QUOTED_LENGTH_LIMIT));
  return `the webhook responded with status ${status}: ${quoted}`;
}
