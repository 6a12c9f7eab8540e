// Deletes CertificateSigningRequests an hour after they were answered, or a day after they were made.

import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';

const HOUR_MS = 3_600_000;
const ANSWERED_RETENTION_MS = HOUR_MS;
const OPEN_RETENTION_MS = 24 * HOUR_MS;

/**
 * The wall-clock time at which the request is deleted. An approval alone does not count as an answer, since the
 * certificate may still be signed.
 */
function dueMs({ metadata, status }: Stored<'CertificateSigningRequest'>): number {
  const conditions = status?.conditions ?? [];
  const isAnswered =
    (status?.certificate ?? '') !== '' ||
    conditions.some(({ type }) => type === 'Denied' || type === 'Failed');
  const createdMs = parseTimestamp(metadata.creationTimestamp) ?? 0;
  if (!isAnswered) return createdMs + OPEN_RETENTION_MS;
  const conditionTimesMs = conditions.map((one) => parseTimestamp(one.lastUpdateTime) ?? createdMs);
  return Math.max(createdMs, ...conditionTimesMs) + ANSWERED_RETENTION_MS;
}

/** A key is the name of a request. */
export function reconcileSigningRequest(view: ObjectView, name: string, moment: Moment): Plan {
  const object = view.get('CertificateSigningRequest', '', name);
  if (object === undefined) return NO_PLAN;
  const leftMs = dueMs(object) - moment.nowMs;
  if (leftMs > 0) return { writes: [], requeueAfterMs: leftMs };
  return { writes: [{ type: 'delete', kind: 'CertificateSigningRequest', object }] };
}

export const signingRequestCollector: Controller = {
  name: 'signing-request-collector',
  writes: { CertificateSigningRequest: ['delete'] },
  kinds: ['CertificateSigningRequest'],
  keysOf: ({ key }) => [key.name],
  allKeys: (view) => view.list('CertificateSigningRequest').map(({ metadata }) => metadata.name),
  reconcile: reconcileSigningRequest,
};
