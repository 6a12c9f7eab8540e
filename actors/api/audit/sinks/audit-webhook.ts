// Sends audit events to a web server in batches, each as an `audit.k8s.io/v1 EventList`.
//
//   waiting --400 events, or a second--> sent --refused or no answer--> sent again, five times at most

import { finished } from 'node:stream/promises';
import { sendHttpRequest, trusting, wait, withHttpTimeout } from '../../../../runtime/index.ts';
import type { Clock, Logger } from '../../../../runtime/index.ts';
import type { AuditEvent } from '../audit-event.ts';
import { AUDIT_VERSION } from '../audit-policy.ts';
import type { AuditSink } from './audit-file.ts';
import type { WebhookAccess } from './webhook-access.ts';

const BATCH_LIMIT = 400;
const BATCH_INTERVAL_MS = 1_000;
/** The most audit events that are buffered. Further events are dropped, and their number is logged. */
const WAITING_LIMIT = 10_000;
const TRIES_LIMIT = 6;
const RETRY_MS = 100;
const RESPONSE_TIMEOUT_MS = 30_000;

export function createAuditWebhook(access: WebhookAccess, clock: Clock, log: Logger): AuditSink {
  const waiting: AuditEvent[] = [];
  let lost = 0;
  let timer: { readonly cancel: () => void } | undefined;
  let sending: Promise<void> | undefined;

  const lose = (count: number, why: string): void => {
    lost += count;
    log.error('dropped audit events', { server: access.server, lost, why });
  };

  const sendOne = async (items: readonly AuditEvent[]): Promise<void> => {
    const text = JSON.stringify({
      kind: 'EventList',
      apiVersion: AUDIT_VERSION,
      metadata: {},
      items,
    });
    for (let tried = 1; ; tried++) {
      const sent = await withHttpTimeout(clock, RESPONSE_TIMEOUT_MS, (signal) =>
        post(access, text, signal),
      );
      if (sent.ok) return;
      if (tried === TRIES_LIMIT) return lose(items.length, sent.error.message);
      await wait(clock, RETRY_MS * 2 ** tried);
    }
  };

  const sendAll = async (): Promise<void> => {
    timer?.cancel();
    timer = undefined;
    while (waiting.length > 0) await sendOne(waiting.splice(0, BATCH_LIMIT));
    sending = undefined;
  };

  return {
    write: (event) => {
      if (waiting.length >= WAITING_LIMIT) {
        if (lost % 1_000 === 0) lose(1, 'the server is too slow');
        else lost++;
        return;
      }
      waiting.push(event);
      if (sending !== undefined) return;
      if (waiting.length >= BATCH_LIMIT) sending = sendAll();
      else
        timer ??= clock.setTimer(BATCH_INTERVAL_MS, () => {
          sending ??= sendAll();
        });
    },
    close: () => sending ?? sendAll(),
  };
}

/** Throws unless the server accepts the batch. */
async function post(
  { server, headers, ...tls }: WebhookAccess,
  body: string,
  signal: AbortSignal,
): Promise<void> {
  const response = await sendHttpRequest(new URL(server), {
    ...tls,
    ...trusting(tls.ca),
    method: 'POST',
    headers: {
      ...headers,
      'content-type': 'application/json',
      'content-length': Buffer.byteLength(body),
    },
    body,
    signal,
  });
  await finished(response.resume());
  const { statusCode = 0 } = response;
  if (statusCode < 200 || statusCode >= 300)
    throw new Error(`the server responded with status ${statusCode}`);
}
