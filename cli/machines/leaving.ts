// Makes the responding peer leave its cluster, unless data would stay behind.

import { createClient, type Client } from '../client/client.ts';
import type { OperationContext } from '../client/session.ts';
import { runMaintenance } from './maintenance/following.ts';

/** For each step. A machine that its provider is about to take away cannot wait long. */
const STEP_TIMEOUT_SECONDS = 300;
/** The peer answers only after it has left: it hands over its images, and waits for its pods to end. */
const LEAVE_TIMEOUT_MS = 300_000;

export interface LeaveOptions {
  readonly movesVolumes: boolean;
  /** Leaves even if claims or images have their only data on the peer. */
  readonly leavesData: boolean;
}

/**
 * The peer may be the only one that this computer can ask, and it exits before the zone records its departure. So a
 * request stays open until it has left. Resolves with false if the request fails.
 */
async function hasLeft({ api }: Client): Promise<boolean> {
  const options = { query: { until: 'left' }, timeoutMs: LEAVE_TIMEOUT_MS, isQuiet: true };
  for (;;) {
    const found = await api.peerStatuses.get('self', options).catch(() => undefined);
    if (found?.status.hasLeft !== false) return found?.status.hasLeft === true;
  }
}

/** Resolves with the name of the peer that has left. */
export async function leaveCluster(
  context: OperationContext,
  options: LeaveOptions,
): Promise<string> {
  const { client, terminal } = context;
  const { name, witnesses } = (await client.api.peerStatuses.get('self')).status;
  // The session's client would go on to the next peer, and ask whether that one has left.
  const own = createClient({
    peers: [client.peer()],
    mayMoveOn: false,
    note: client.note,
    ports: terminal.ports,
  });
  const first = witnesses.includes(name) ? 'it gives up its vote' : 'its pods are moved';
  await runMaintenance(context, {
    spec: {
      type: 'leave',
      machines: [name],
      timeoutSeconds: STEP_TIMEOUT_SECONDS,
      force: true,
      ignoresDaemonSets: true,
      deletesEmptyDirs: true,
      ...options,
    },
    lines: (_spec, { phase, hasCordoned }) =>
      hasCordoned === true || phase === 'leaving' || phase === 'done'
        ? [{ isResult: false, text: `${name} is leaving: ${first}, then it exits…` }]
        : [],
    lastHasLeft: hasLeft(own),
  }).finally(own.close);
  return name;
}
