// Puts a claim back while its pods run: fills a new volume from a backup, and lets a volume move switch to it.
//
// Until the switch, nothing has changed. If this command ends before, the zone discards the new volume.

import type { MoveSpec, VolumeMoveObject } from '../../actors/index.ts';
import { repeatUntilAborted } from '../client/command-ports.ts';
import type { OperationContext } from '../client/session.ts';
import { waitFor } from '../client/waiting.ts';
import { reportingHeldRequests } from '../network/held-requests.ts';
import { refused } from '../shell/failure.ts';
import { untilMounted } from '../storage/claim-holder.ts';
import type { NamedClaim } from '../storage/claim-pods.ts';
import { undo } from '../storage/storage-context.ts';
import {
  EARLIER_MOVE,
  followMove,
  hasEnded,
  leftoverDataText,
  oldDataText,
  pauseText,
} from '../storage/volume-moves.ts';
import { chainOf, uploadChain, type ClaimChain } from './claim-filling.ts';
import { copyWarnings, type Backup } from './opened-backup.ts';

const RENEW_INTERVAL_MS = 30_000;
const DUTY_TIMEOUT_MS = 120_000;

/** Reads the move, and throws once it has failed or another has taken its place. */
async function readOwn(
  { client }: OperationContext,
  { metadata: { namespace, name }, status }: VolumeMoveObject,
): Promise<VolumeMoveObject> {
  const move = await client.api.volumeMoves(namespace).get(name);
  if (move.status.upload?.id !== status.upload?.id)
    throw refused('another command has taken over the restore.');
  if (move.status.phase === 'failed') throw refused(`${move.status.message}.`);
  return move;
}

async function fillNewVolume(
  context: OperationContext,
  move: VolumeMoveObject,
  chain: ClaimChain,
): Promise<VolumeMoveObject> {
  const { client, terminal } = context;
  const { namespace, name } = move.metadata;
  const { id, pod, claim } = move.status.upload!;
  const report = (isDone: boolean): Promise<VolumeMoveObject> =>
    client.api.volumeMoves(namespace).create({ spec: { claims: [name], upload: { id, isDone } } });
  const ended = new AbortController();
  // After a failure, the next renewal is still in time.
  void repeatUntilAborted(
    client.clock,
    RENEW_INTERVAL_MS,
    ended.signal,
    () => void report(false).catch(() => undefined),
  );
  try {
    const holder = await waitFor(
      client,
      terminal.interrupted,
      () => readOwn(context, move).then(() => client.api.pods(namespace).find(pod)),
      {
        until: (found) => found !== undefined,
        timeoutMs: DUTY_TIMEOUT_MS,
        timeoutText: () => 'the zone has not created the new volume: see skein doctor.',
      },
    );
    await untilMounted(context, { namespace, name: claim, isReadOnly: false }, holder!, (mount) =>
      uploadChain(context, chain, { namespace, mount, leavesRoom: true }),
    );
    return await waitFor(client, terminal.interrupted, () => report(true), {
      until: (last) => last.status.upload!.isDone || hasEnded(last),
    });
  } catch (error) {
    const cause = await readOwn(context, move).then(
      () => undefined,
      (reason: unknown) => reason,
    );
    if (cause === undefined)
      await undo(client, () => client.api.volumeMoves(namespace).deleteIfPresent(name)).catch(
        () => undefined,
      );
    throw cause ?? error;
  } finally {
    ended.abort();
  }
}

/** Resolves with the move of an earlier run that has only to be followed. Cancels one whose upload is incomplete. */
async function takeOver(
  { client, terminal }: OperationContext,
  { namespace, name }: NamedClaim,
  source: string,
): Promise<VolumeMoveObject | undefined> {
  const moves = client.api.volumeMoves(namespace);
  const present = await moves.find(name);
  const { upload } = present?.status ?? {};
  if (present === undefined || upload === undefined || hasEnded(present)) return undefined;
  if (upload.isDone) return upload.source === source ? present : undefined;
  await moves.deleteIfPresent(name);
  await waitFor(client, terminal.interrupted, () => moves.get(name), {
    until: hasEnded,
    timeoutMs: DUTY_TIMEOUT_MS,
  });
  return undefined;
}

/** `context` is that of the zone with the claim's volume. Resolves with a sentence about the outcome. */
export async function replaceClaim(
  context: OperationContext,
  backup: Backup,
  claim: NamedClaim,
  isDryRun: boolean,
): Promise<string> {
  const { client, terminal } = context;
  const chain = await chainOf(backup, claim);
  terminal.err(copyWarnings(backup, claim));
  const spec: MoveSpec = {
    claims: [claim.name],
    restore: { source: chain.createdAt, usedBytes: chain.usedBytes },
  };
  const moves = client.api.volumeMoves(claim.namespace);
  const check = async (): Promise<void> => {
    // A peer of 0.4.0 ignores `restore`, and would move the claim instead.
    if ((await moves.create({ spec }, { query: { dryRun: 'All' } })).status.upload === undefined)
      throw refused(
        '--replace needs format level 5: upgrade all peers, then run skein upgrade finish.',
      );
  };
  const start = async (): Promise<VolumeMoveObject> => {
    await check();
    terminal.err(`${claim.name}: filling a new volume; the pods keep running\n`);
    return fillNewVolume(context, await moves.create({ spec }), chain);
  };
  if (isDryRun) return check().then(() => `would get its data as of ${chain.createdAt} (dry run)`);
  const present = await takeOver(context, claim, chain.createdAt);
  const leftover = present === undefined ? await leftoverDataText(context, claim.namespace) : '';
  if (leftover !== '') terminal.err(EARLIER_MOVE + leftover);
  const move = await reportingHeldRequests(context, claim.namespace, async () =>
    followMove(context, present ?? (await start())),
  );
  terminal.err(oldDataText(move));
  return `has its data as of ${chain.createdAt}${pauseText(move)}`;
}
