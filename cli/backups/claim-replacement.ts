// Puts claims back while their pods run: fills new volumes from a backup, and lets one volume move switch to all of them.
//
// Until the switch, nothing has changed. If this command ends before, the zone discards the new volumes.

import type { MoveSpec, VolumeMoveObject } from '../../actors/index.ts';
import { repeatUntilAborted } from '../client/command-ports.ts';
import type { OperationContext } from '../client/session.ts';
import { waitFor } from '../client/waiting.ts';
import { reportingHeldRequests } from '../network/held-requests.ts';
import { refused } from '../shell/failure.ts';
import { untilMounted } from '../storage/claim-holder.ts';
import { undo } from '../storage/storage-context.ts';
import {
  claimsOfMove,
  EARLIER_MOVE,
  followMove,
  hasEnded,
  leftoverDataText,
  oldDataText,
  pauseText,
} from '../storage/volume-moves.ts';
import { uploadChain, type ClaimChain } from './claim-filling.ts';

const RENEW_INTERVAL_MS = 30_000;
const DUTY_TIMEOUT_MS = 120_000;
const SOURCE_LIMIT = 512;

/** The claims of a namespace that have their volumes in one zone. */
export interface Replacement {
  /** Has a client of that zone. */
  readonly context: OperationContext;
  readonly namespace: string;
  readonly claims: readonly { readonly name: string; readonly chain: ClaimChain }[];
}

interface StartedReplacement extends Replacement {
  readonly move: VolumeMoveObject;
}

function specOf({ claims }: Replacement): MoveSpec {
  const [usedBytes = 0, ...otherBytes] = claims.map(({ chain }) => chain.usedBytes);
  const times = new Set(claims.map(({ chain }) => chain.createdAt));
  const source = [...times].sort().join(' ').slice(0, SOURCE_LIMIT);
  return {
    claims: claims.map(({ name }) => name),
    restore: { source, usedBytes, ...(otherBytes.length > 0 && { otherBytes }) },
  };
}

const movesOf = ({ context, namespace }: Replacement) => context.client.api.volumeMoves(namespace);

function createMove(replacement: Replacement, isDryRun: boolean): Promise<VolumeMoveObject> {
  const query = { dryRun: isDryRun ? 'All' : undefined };
  return movesOf(replacement).create({ spec: specOf(replacement) }, { query });
}

/** Reads the move, and throws once it has failed or another has taken its place. */
async function readOwn(started: StartedReplacement): Promise<VolumeMoveObject> {
  const move = await movesOf(started).get(started.move.metadata.name);
  if (move.status.upload?.id !== started.move.status.upload?.id)
    throw refused('another command has taken over the restore.');
  if (move.status.phase === 'failed') throw refused(`${move.status.message}.`);
  return move;
}

/** Keeps the move alive, or lets it switch. */
function report(started: StartedReplacement, isDone: boolean): Promise<VolumeMoveObject> {
  const { metadata, status } = started.move;
  const upload = { id: status.upload!.id, isDone };
  return movesOf(started).create({ spec: { claims: [metadata.name], upload } });
}

async function fillNewVolumes(started: StartedReplacement): Promise<void> {
  const { context, namespace, claims, move } = started;
  const { client, terminal } = context;
  const upload = move.status.upload!;
  terminal.err(
    `${claimsOfMove(move)}: filling ${claims.length === 1 ? 'a new volume' : 'new volumes'}; the pods keep running\n`,
  );
  try {
    for (const [index, { pod, claim }] of [upload, ...(upload.others ?? [])].entries()) {
      const holder = await waitFor(
        client,
        terminal.interrupted,
        () => readOwn(started).then(() => client.api.pods(namespace).find(pod)),
        {
          until: (found) => found !== undefined,
          timeoutMs: DUTY_TIMEOUT_MS,
          timeoutText: () => 'the zone has not created the new volume: see skein doctor.',
        },
      );
      await untilMounted(context, { namespace, name: claim, isReadOnly: false }, holder!, (mount) =>
        uploadChain(context, claims[index]!.chain, { namespace, mount, leavesRoom: true }),
      );
    }
  } catch (error) {
    // The move knows the cause, if it has ended.
    await readOwn(started);
    throw error;
  }
}

/** Cancels the move, unless it has ended or is another command's by now. */
async function cancel(started: StartedReplacement): Promise<void> {
  await undo(started.context.client, async () => {
    await readOwn(started);
    await movesOf(started).deleteIfPresent(started.move.metadata.name);
  }).catch(() => undefined);
}

/** No zone may switch until the volumes of all zones are filled. */
async function fillAll(
  replacements: readonly Replacement[],
): Promise<readonly StartedReplacement[]> {
  const all: StartedReplacement[] = [];
  const ended = new AbortController();
  try {
    for (const replacement of replacements) {
      const started = { ...replacement, move: await createMove(replacement, false) };
      all.push(started);
      // After a failure, the next renewal is still in time.
      const renew = (): void => void report(started, false).catch(() => undefined);
      void repeatUntilAborted(started.context.client.clock, RENEW_INTERVAL_MS, ended.signal, renew);
    }
    for (const started of all) await fillNewVolumes(started);
    for (const started of all) await readOwn(started);
    for (const started of all) {
      const { client, terminal } = started.context;
      await waitFor(client, terminal.interrupted, () => report(started, true), {
        until: (last) => last.status.upload!.isDone || hasEnded(last),
      });
    }
    return all;
  } catch (error) {
    for (const started of all) await cancel(started);
    throw error;
  } finally {
    ended.abort();
  }
}

/** Resolves with the move of an earlier run that has only to be followed. Cancels those whose upload is incomplete. */
async function takeOver(replacement: Replacement): Promise<VolumeMoveObject | undefined> {
  const { client, terminal } = replacement.context;
  const { claims, restore } = specOf(replacement);
  const moves = movesOf(replacement);
  for (const present of await moves.list({ isOfOwnZone: true })) {
    const { upload } = present.status;
    const shared = present.status.claims.filter(({ name }) => claims.includes(name));
    if (upload === undefined || hasEnded(present) || shared.length === 0) continue;
    if (upload.isDone) {
      if (upload.source === restore?.source && shared.length === claims.length) return present;
      continue;
    }
    const { name } = present.metadata;
    await moves.deleteIfPresent(name);
    await waitFor(client, terminal.interrupted, () => moves.get(name), {
      until: hasEnded,
      timeoutMs: DUTY_TIMEOUT_MS,
    });
  }
  return undefined;
}

/** Calls `onOutcome` with a sentence about each claim. */
export async function replaceClaims(
  replacements: readonly Replacement[],
  isDryRun: boolean,
  onOutcome: (claim: string, outcome: string) => void,
): Promise<void> {
  if (isDryRun) {
    for (const replacement of replacements) await createMove(replacement, true);
    for (const { name, chain } of replacements.flatMap(({ claims }) => claims))
      onOutcome(name, `would get its data as of ${chain.createdAt} (dry run)`);
    return;
  }
  const filled: StartedReplacement[] = [];
  const unfilled: Replacement[] = [];
  for (const replacement of replacements) {
    const { context, namespace } = replacement;
    const move = await takeOver(replacement);
    if (move !== undefined) {
      filled.push({ ...replacement, move });
      continue;
    }
    const leftover = await leftoverDataText(context, namespace);
    if (leftover !== '') context.terminal.err(EARLIER_MOVE + leftover);
    unfilled.push(replacement);
  }
  const [first] = replacements;
  if (first === undefined) return;
  await reportingHeldRequests(first.context, first.namespace, async () => {
    for (const { context, claims, move } of [...filled, ...(await fillAll(unfilled))]) {
      const done = await followMove(context, move);
      context.terminal.err(oldDataText(done));
      for (const { name, chain } of claims)
        onOutcome(name, `has its data as of ${chain.createdAt}${pauseText(done)}`);
    }
  });
}
