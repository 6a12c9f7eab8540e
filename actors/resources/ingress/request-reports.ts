// The API resources for what visitors have experienced: during holds, and from each pod of a Service.

import type { ExtraResource, ExtraResources } from '../../api/extra-resources.ts';
import type { Broadcast } from '../../node/ingress/holds/hold-broadcast.ts';
import {
  holdRequest,
  PROBE_TIMEOUT_LIMIT_MS,
  PROBES_LIMIT,
} from '../../node/ingress/holds/hold-protocol.ts';
import type { PauseReport, PodResponses } from '../../node/ingress/holds/hold-protocol.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';

const DEFAULT_SINCE_SECONDS = 3_600;

type Send = Broadcast['toAllZones'];

function holdReportOf(
  namespace: string,
  pauses: readonly PauseReport[],
  missing: readonly string[],
) {
  const sum = (field: 'waited' | 'failed' | 'unanswered'): number =>
    pauses.reduce((total, pause) => total + pause[field], 0);
  return {
    kind: 'HoldReport',
    apiVersion,
    metadata: { name: namespace, namespace },
    status: {
      isOpen: pauses.some(({ isOpen }) => isOpen),
      waited: sum('waited'),
      longestWaitMs: Math.round(Math.max(...pauses.map(({ longestWaitMs }) => longestWaitMs))),
      failed: sum('failed'),
      unanswered: sum('unanswered'),
      hasExpired: pauses.some(({ hasExpired }) => hasExpired),
      backends: [...new Set(pauses.flatMap(({ backends }) => backends))].sort(),
      cut: pauses.flatMap(({ cut }) => cut ?? []),
      missing,
    },
  };
}

export type HoldReport = BuiltBy<typeof holdReportOf>;

const holdReports = (send: Send): ExtraResource => ({
  plural: 'holdreports',
  singular: 'holdreport',
  kind: 'HoldReport',
  description:
    'For each namespace, how many requests have waited during planned stops in all zones, how long, and how many have ' +
    `failed or were cut off. \`sinceSeconds\` is the period, by default ${DEFAULT_SINCE_SECONDS}. A peer forgets its counts when it restarts.`,
  namespaced: true,
  verbs: ['list'],
  handler: async ({ namespace, query }) => {
    const seconds = Number(query.get('sinceSeconds') ?? DEFAULT_SINCE_SECONDS);
    if (!Number.isFinite(seconds) || seconds < 0)
      return refuse('invalid', `sinceSeconds=${query.get('sinceSeconds')} is no number of seconds`);
    const { responses, missing } = await send({
      step: 'pauses',
      namespace,
      withinMs: seconds * 1_000,
    });
    const pauses = responses.flatMap((response) => response.pauses ?? []);
    const items = [...Map.groupBy(pauses, (pause) => pause.namespace)].map(([name, own]) =>
      holdReportOf(name, own, missing),
    );
    return reply({ kind: 'HoldReportList', apiVersion, metadata: {}, items });
  },
});

const responseReportOf = (namespace: string, name: string, counts: readonly PodResponses[]) => ({
  kind: 'ResponseReport',
  apiVersion,
  metadata: { name, namespace },
  status: { counts },
});

export type ResponseReport = BuiltBy<typeof responseReportOf>;

const responseReports = (send: Send): ExtraResource => ({
  plural: 'responsereports',
  singular: 'responsereport',
  kind: 'ResponseReport',
  description:
    "The responses and failures of each pod of the Service with this name, as each zone's proxies have counted them. " +
    'With `probe=POD,POD`, these pods also get `count` requests for the first URL of the Service, within `timeoutMs`.',
  namespaced: true,
  verbs: ['get'],
  handler: async ({ namespace, name, query }) => {
    const pods = query.get('probe')?.split(',');
    const count = Number(query.get('count') ?? 1);
    const timeoutMs = Number(query.get('timeoutMs') ?? PROBE_TIMEOUT_LIMIT_MS);
    const probe = pods && { probe: { pods, count, timeoutMs } };
    const request = holdRequest.safeParse({
      step: 'responses',
      namespace,
      service: name,
      ...probe,
    });
    if (!request.success)
      return refuse(
        'invalid',
        `${query.toString()} is out of range: count is at most ${PROBES_LIMIT}, and timeoutMs at most ${PROBE_TIMEOUT_LIMIT_MS}`,
      );
    const { responses } = await send(request.data);
    return reply(
      responseReportOf(
        namespace,
        name,
        responses.flatMap((one) => one.responses ?? []),
      ),
    );
  },
});

export const requestReports = (send: Send): ExtraResources => [
  holdReports(send),
  responseReports(send),
];
