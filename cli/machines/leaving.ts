// Makes the responding peer leave its cluster, unless data would stay behind.

import { localClaims } from '../storage/local-data.ts';
import { moveVolumesOff } from '../storage/volume-moves.ts';
import { refused } from '../shell/failure.ts';
import type { OperationContext } from '../client/session.ts';

/** The peer answers only after it has left: it hands over its images, and waits for its pods to end. */
const LEAVE_TIMEOUT_MS = 300_000;

export interface LeaveOptions {
  readonly movesVolumes: boolean;
  /** Leaves even if claims or images have their only data on the peer. */
  readonly leavesData: boolean;
}

/** Resolves with the name of the peer that has left. */
export async function leaveCluster(
  { client, terminal }: OperationContext,
  { movesVolumes, leavesData }: LeaveOptions,
): Promise<string> {
  const { status } = await client.api.peerStatuses.get('self');
  const isWitness = status.witnesses?.includes(status.name) === true;
  if (movesVolumes) await moveVolumesOff(client, status.name, terminal);
  const claims = await localClaims(client, status.name);
  if (claims !== '' && !leavesData) {
    throw refused(
      `These claims have their data on ${status.name} only, and it stays behind when the peer leaves:\n${claims}Add --move-volumes to take them to other machines, or --leave-data to go without them.`,
    );
  }
  const first = isWitness ? 'it gives up its vote' : 'its pods are moved';
  terminal.err(`${status.name} is leaving: ${first}, then it exits…\n`);
  await client.api.leaves.create(
    { spec: { leaveData: leavesData } },
    { timeoutMs: LEAVE_TIMEOUT_MS },
  );
  return status.name;
}
