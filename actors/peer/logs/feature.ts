// The logs feature: archives and replicates the pod logs of this node, and searches those of all nodes.

import type { Clock } from '../../../runtime/index.ts';
import type { MachineSurvey } from '../../node/health/machine-survey.ts';
import { archiveActor } from '../../node/logs/archive-actor.ts';
import type { LiveLog } from '../../node/logs/archive-paths.ts';
import { exporterActor } from '../../node/logs/exports/exporter-actor.ts';
import type { LogArchive } from '../../node/logs/log-archive.ts';
import { createLogSearch, type LogSearch, type SearchHere } from '../../node/logs/log-search.ts';
import { logReceiverActor } from '../../node/logs/replicas/receiver-actor.ts';
import { logReplicationProtocol } from '../../node/logs/replicas/replica-protocol.ts';
import { logSenderActor } from '../../node/logs/replicas/sender-actor.ts';
import type { Feature } from '../feature.ts';
import type { OpenedParts, NodeParts } from '../../resources/peer-parts.ts';
import { supervision } from '../supervision.ts';
import { logResource } from '../../resources/logs/resources.ts';

export const logsFeature: Feature = {
  start: ({ options, ports: { clock }, parts, node, logSearch }) => {
    if (node !== undefined) spawnArchive(options.name, parts, node);
    return {
      resources: [logResource({ view: parts.objects.view, logSearch, clock })],
      survey: async () => {
        const problem = node?.logs?.target?.problem()?.slice(0, 512);
        return { ...(await surveyLogs(node?.logs)), ...(problem && { logExport: problem }) };
      },
      stop: () => {
        logSearch.close();
        node?.logs?.close();
      },
    };
  },
};

/** The logs of all containers that are still here. */
async function liveLogs({ driver }: Pick<NodeParts, 'driver'>): Promise<readonly LiveLog[]> {
  const listed = await driver.containers();
  if (!listed.ok) throw listed.error;
  return listed.value
    .filter(({ state }) => state !== 'created')
    .map(({ podUid, name, attempt, logPath }) => ({
      podUid,
      container: name,
      attempt,
      path: logPath,
    }));
}

function searchHere({ driver, logs }: NodeParts): SearchHere | undefined {
  if (logs === undefined) return undefined;
  return async function* (query) {
    yield* logs.search(query, await liveLogs({ driver }));
  };
}

export const openLogSearch = (
  node: string,
  { mesh }: OpenedParts,
  work: NodeParts | undefined,
  clock: Clock,
): LogSearch =>
  createLogSearch({
    node,
    mesh,
    clock,
    searchHere: work === undefined ? work : searchHere(work),
    replicas: work?.logs?.replication?.held,
  });

/** Archives this machine's pod logs, replicates them to another peer, and stores the replicas of other peers. */
function spawnArchive(
  node: string,
  { system, mesh, objects }: OpenedParts,
  { logs, driver }: NodeParts,
): void {
  if (logs === undefined) return;
  const { replication, own, target, watch } = logs;
  const sending = own && { node, own, watch, liveLogs: () => liveLogs({ driver }) };
  if (sending !== undefined && replication !== undefined) {
    const { held, keptMs } = replication;
    system.spawn(logReplicationProtocol.path, logReceiverActor, { mesh, held }, supervision);
    const hasPods = (): boolean => objects.view.podsOnNode(node).length > 0;
    const copying = { ...sending, mesh, system, keptMs, hasPods };
    system.spawn('log-copier', logSenderActor, copying, supervision);
  }
  if (sending !== undefined && target !== undefined) {
    system.spawn('log-exporter', exporterActor, { ...sending, target }, supervision);
  }
  system.spawn(
    'logs',
    archiveActor,
    { node, view: objects.view, mesh, archive: logs },
    supervision,
  );
}

/** Reports lost log lines to the doctor. */
export async function surveyLogs(
  logs: Pick<LogArchive, 'losses'> | undefined,
): Promise<Pick<MachineSurvey, 'logLosses'>> {
  // An unreadable directory is reported elsewhere.
  const losses = await logs?.losses().catch(() => undefined);
  if (losses === undefined) return {};
  const { logs: count, deletedAgeMs, largest } = losses;
  if (count === 0 && deletedAgeMs === undefined) return {};
  return {
    logLosses: {
      logs: count,
      ...(deletedAgeMs !== undefined && { deletedAgeMs }),
      ...(largest && { largest: [...largest] }),
    },
  };
}
