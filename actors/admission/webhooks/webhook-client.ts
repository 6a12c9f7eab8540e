// The webhook client: reaches webhooks in the cluster by Service over the mesh, and others by URL.

import type { WebhookRequest } from '../../objects/conversion/conversion.ts';
import { failed, SkeinError, type Result } from '../../../runtime/index.ts';
import type { WebhookClientConfig } from '../../kinds/admissionregistration/admission-kinds.ts';
import {
  serviceHost,
  type CallService,
  type ServiceResponse,
} from '../../objects/routing/services/service-client.ts';
import type { CallUrl } from './url-client.ts';

/** The maximum size of a webhook's response. */
const RESPONSE_LIMIT_BYTES = 3 * 1024 * 1024;
/** The maximum number of concurrent calls to one webhook. Further calls are queued. */
const CALLS_LIMIT = 64;
/** The maximum number of queued calls for one webhook. */
const WAITING_LIMIT = 1_024;

/** Errors: unavailable, timeout, too-large, overloaded. */
export type CallWebhook = (request: WebhookRequest) => Promise<Result<ServiceResponse>>;

/** The webhook's URL as error messages show it. */
export function addressOf({ url, service }: WebhookClientConfig, timeoutMs: number): URL {
  const target =
    service === undefined
      ? url!
      : `https://${serviceHost(service)}:${service.port ?? 443}${service.path ?? '/'}`;
  const address = new URL(target);
  address.searchParams.set('timeout', `${Math.ceil(timeoutMs / 1_000)}s`);
  return address;
}

interface CallQueue {
  asked: number;
  readonly waiting: (() => void)[];
}

export function createWebhookClient(askService: CallService, askUrl: CallUrl): CallWebhook {
  const lines = new Map<string, CallQueue>();

  const turn = async (line: CallQueue): Promise<void> => {
    if (line.asked >= CALLS_LIMIT) await new Promise<void>((next) => line.waiting.push(next));
    else line.asked++;
  };

  /** Hands the slot to the next queued call. */
  const leave = (id: string, line: CallQueue): void => {
    const next = line.waiting.shift();
    if (next !== undefined) next();
    else if (--line.asked === 0) lines.delete(id);
  };

  const dial = ({ client, body, timeoutMs }: WebhookRequest): Promise<Result<ServiceResponse>> => {
    const { service, caBundle = '' } = client;
    const address = addressOf(client, timeoutMs);
    const ca = caBundle === '' ? undefined : Buffer.from(caBundle, 'base64').toString();
    const request = {
      headers: { accept: 'application/json', 'content-type': 'application/json' },
      body,
      timeoutMs,
      responseLimitBytes: RESPONSE_LIMIT_BYTES,
    };
    if (service === undefined) return askUrl({ ...request, url: address, ca });
    const { namespace, name, port = 443 } = service;
    return askService({
      ...request,
      service: { namespace, name, port },
      tls: { servername: serviceHost(service), ca },
      method: 'POST',
      path: `${address.pathname}${address.search}`,
    });
  };

  return async (request) => {
    const { id } = request;
    const line = lines.getOrInsertComputed(id, () => ({ asked: 0, waiting: [] }));
    if (line.waiting.length >= WAITING_LIMIT) {
      return failed(
        new SkeinError(
          'overloaded',
          `${WAITING_LIMIT} requests are already waiting for the webhook`,
        ),
      );
    }
    await turn(line);
    return dial(request).finally(() => leave(id, line));
  };
}
