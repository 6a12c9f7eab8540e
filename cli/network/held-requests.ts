// Tells what visitors have experienced during a command's planned work: how many requests waited, and how many failed.

import { HOLD_SECONDS, RESTART_WITH, type HoldReport } from '../../actors/index.ts';
import type { OperationContext } from '../client/session.ts';
import { waitFor } from '../client/waiting.ts';

/** Longer than any hold. */
const HOLD_TIMEOUT_MS = 330_000;
/** After its limit, a pause counts failures until the new pod is ready, which may never happen. */
const EXPIRED_TIMEOUT_MS = 5_000;
const REQUEST_TIMEOUT_MS = 10_000;
const REMEMBER_INTERVAL_MS = 1_000;

const requests = (count: number): string => `${count} request${count === 1 ? '' : 's'}`;

function adviceOf({ metadata: { namespace }, status }: HoldReport): string {
  const [backend] = status.backends;
  if (status.hasExpired)
    return `The pause was longer than requests may wait. To allow more, set \`x-skein.hold\` on the slow service, or the annotation ${HOLD_SECONDS} on its Service.`;
  return backend === undefined
    ? `See \`skein why -n ${namespace}\`.`
    : `If a service keeps connections to ${backend}, let it restart: set \`depends_on: { ${backend}: { restart: true } }\`, or the annotation ${RESTART_WITH} on its Service.`;
}

function cutText({ status }: HoldReport): string {
  // A zone of 0.5.0 does not report them.
  const { cut = [] } = status as Partial<HoldReport['status']>;
  const count = cut.reduce((sum, stop) => sum + stop.requests, 0);
  const stopped = [...new Set(cut.map((stop) => stop.stopped))].join(', ');
  return count === 0
    ? ''
    : `${requests(count)} had not ended when ${stopped} had to stop, and may have been cut off. To allow more time, raise \`stop_grace_period\`, or a pod's terminationGracePeriodSeconds.`;
}

/** Empty if no request was affected. */
export const heldRequestsText = (report: HoldReport): string =>
  [waitText(report), cutText(report)].filter((text) => text !== '').join(' ');

function waitText(report: HoldReport): string {
  const { waited, longestWaitMs, failed, unanswered, missing } = report.status;
  if (waited + failed === 0) return '';
  const waits =
    waited === 0
      ? 'No request waited'
      : `${requests(waited)} waited up to ${(longestWaitMs / 1_000).toFixed(1)} s`;
  const problems = [
    ...(failed > 0 ? [`${failed} failed`] : []),
    ...(unanswered > 0 ? [`${unanswered} got no response yet`] : []),
  ];
  return [
    `${waits}, and ${problems.join(' and ') || 'none failed'}.`,
    ...(missing.length > 0 ? [`That leaves out ${missing.join(', ')}.`] : []),
    ...(problems.length > 0 ? [adviceOf(report)] : []),
  ].join(' ');
}

/**
 * Call this before the work. The returned function waits until the namespace's holds since then have ended, and
 * describes them; those of all namespaces for an empty name. It never fails, since the work is done. Until
 * `rebooting` aborts, the counts are read all along, because a peer forgets its own when its machine reboots.
 */
export function watchHeldRequests(
  { client, terminal }: OperationContext,
  namespace: string,
  rebooting?: AbortSignal,
): () => Promise<string> {
  const startMs = client.clock.monotonicMs();
  const read = (): Promise<readonly HoldReport[]> => {
    const query = { sinceSeconds: (client.clock.monotonicMs() - startMs) / 1_000 };
    const options = { query, timeoutMs: REQUEST_TIMEOUT_MS, isOfOwnZone: true };
    return client.api
      .holdReports(namespace)
      .list(options)
      .catch(() => []);
  };
  const worst = new Map<string, HoldReport>();
  const remember = (reports: readonly HoldReport[]): void => {
    for (const report of reports) {
      const { failed, waited } = worst.get(report.metadata.namespace)?.status ?? report.status;
      if ((report.status.failed - failed || report.status.waited - waited) >= 0)
        worst.set(report.metadata.namespace, report);
    }
  };
  if (rebooting !== undefined) {
    const wait = { until: () => false, intervalMs: REMEMBER_INTERVAL_MS };
    waitFor(client, rebooting, () => read().then(remember), wait).catch(() => undefined);
  }
  return async () => {
    const endMs = client.clock.monotonicMs();
    const hasEnded = ({ status }: HoldReport): boolean =>
      !status.isOpen ||
      (status.hasExpired && client.clock.monotonicMs() - endMs >= EXPIRED_TIMEOUT_MS);
    const reports = await waitFor(client, terminal.interrupted, read, {
      until: (found) => found.every(hasEnded),
      timeoutMs: HOLD_TIMEOUT_MS,
    }).catch(() => []);
    remember(reports);
    return [...worst.values()]
      .map((report) => [report.metadata.namespace, heldRequestsText(report)] as const)
      .flatMap(([name, text]) => (text === '' ? [] : namespace === '' ? `${name}: ${text}` : text))
      .join('\n');
  };
}

/** Prints the description after `work`, also if that fails. */
export async function reportingHeldRequests<T>(
  context: OperationContext,
  namespace: string,
  work: () => Promise<T>,
  { rebootsMachines = false } = {},
): Promise<T> {
  const ending = new AbortController();
  const describe = watchHeldRequests(
    context,
    namespace,
    rebootsMachines ? ending.signal : undefined,
  );
  try {
    return await work();
  } finally {
    ending.abort();
    const text = context.terminal.interrupted.aborted ? '' : await describe();
    if (text !== '') context.terminal.err(`${text}\n`);
  }
}
