// Sends audit events to a web server in batches, each as an `audit.k8s.io/v1 EventList`.
//
//   waiting --400 events, or a second--> sent --refused or no answer--> sent again, five times at most

import {
  callExternal,
  requestedWaitMs,
  statusError,
  wait,
  withHttpTimeout,
} from '../../../../runtime/index.ts';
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
/** The longest Retry-After that is honoured: events queue up meanwhile, and a stopping peer waits for them. */
const RETRY_LIMIT_MS = 10_000;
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
      const requestedMs = Math.min(requestedWaitMs(sent.error), RETRY_LIMIT_MS);
      await wait(clock, Math.max(requestedMs, RETRY_MS * 2 ** tried));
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
  const url = new URL(server);
  const all = { ...headers, 'content-type': 'application/json' };
  const response = await callExternal(url, { ...tls, method: 'POST', headers: all, body, signal });
  if (response.status >= 300) throw statusError(url.host, response, Date.now());
}
