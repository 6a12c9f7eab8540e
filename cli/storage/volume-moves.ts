// Starts a volume move and follows it. The cluster does the work, so an interrupted command stops nothing.

import type { MoveSpec, VolumeMoveObject } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { delay } from '../client/command-ports.ts';
import { binaryBytesText } from '../output/amounts.ts';
import { asFailure, EXIT, refused } from '../shell/failure.ts';
import type { Terminal } from '../shell/terminal.ts';
import { skeinPath, unlessUnavailable, volumeReports } from './volume-reports.ts';

const POLL_INTERVAL_MS = 250;
/** How long the peers may be unreachable, as during a restart. */
const UNREACHABLE_TIMEOUT_MS = 60_000;
/** Each move waits briefly, as for an unmount. That is not worth a line. */
const BRIEF_WAIT_MS = 3_000;

export const movePath = (namespace: string, claim: string): string =>
  `${skeinPath(namespace, 'volumemoves')}/${encodeURIComponent(claim)}`;

const hasEnded = ({ status }: VolumeMoveObject): boolean =>
  status.phase === 'done' || status.phase === 'failed';

export const claimsOfMove = ({ status }: VolumeMoveObject): string =>
  status.claims.map(({ name }) => name).join(', ');

/** Returns the move of the first claim if it is under way and does what `spec` asks for. Otherwise starts one. */
export async function startMove(
  client: Client,
  namespace: string,
  spec: MoveSpec,
  isDryRun = false,
): Promise<VolumeMoveObject> {
  const present = await unlessUnavailable(
    client.json<VolumeMoveObject>({ path: movePath(namespace, spec.claims[0]!) }),
  );
  if (present !== undefined && !hasEnded(present)) {
    const { node, claims } = present.status;
    const className = claims.find(({ name }) => name === spec.claims[0])?.storageClassName;
    if ((spec.node ?? node) === node && (spec.storageClassName ?? className) === className)
      return present;
  }
  const path = `${skeinPath(namespace, 'volumemoves')}${isDryRun ? '?dryRun=All' : ''}`;
  return client.json({
    method: 'POST',
    path,
    body: { apiVersion: 'skein.dev/v1', kind: 'VolumeMove', spec },
  });
}

function progressText({
  status: { phase, node, claims, percent = 0, message },
}: VolumeMoveObject): string | undefined {
  if (message !== undefined) return `waiting: ${message}`;
  const size = binaryBytesText(claims.reduce((sum, { usedBytes = 0 }) => sum + usedBytes, 0));
  if (phase === 'copying' && percent === 100) return 'comparing the copy';
  if (phase === 'copying')
    return percent < 10
      ? `copying ${size} to ${node}; the pods keep running`
      : `${percent - (percent % 10)} % copied`;
  if (phase === 'stopping' || phase === 'finishing')
    return 'stopping the pods, then copying and verifying their last changes';
  return phase === 'starting' ? 'starting the pods' : undefined;
}

/** Prints the progress, and resolves when the pods run on the new volumes. Throws if the move has failed. */
export async function followMove(
  client: Client,
  started: VolumeMoveObject,
  terminal: Terminal,
): Promise<VolumeMoveObject> {
  const { namespace, name } = started.metadata;
  const printed = new Set<string | undefined>([undefined]);
  let move = started;
  let smoothMs = client.clock.monotonicMs();
  for (let answeredMs = client.clock.monotonicMs(); !hasEnded(move);) {
    const { message } = move.status;
    if (message === undefined) smoothMs = client.clock.monotonicMs();
    const isBrief = message !== undefined && client.clock.monotonicMs() - smoothMs < BRIEF_WAIT_MS;
    const text = isBrief ? undefined : progressText(move);
    if (!printed.has(text)) terminal.err(`${claimsOfMove(move)}: ${text}\n`);
    printed.add(text);
    try {
      await delay(client.clock, POLL_INTERVAL_MS, terminal.interrupted);
      move = await client.json<VolumeMoveObject>({ path: movePath(namespace, name) });
      answeredMs = client.clock.monotonicMs();
    } catch (error) {
      const isPassing =
        !terminal.interrupted.aborted && asFailure(error).exitCode === EXIT.unreachable;
      if (isPassing && client.clock.monotonicMs() - answeredMs < UNREACHABLE_TIMEOUT_MS) continue;
      terminal.err(
        `The move goes on. Repeat this command to follow it, or run: skein volumes move ${name} -n ${namespace} --cancel\n`,
      );
      throw error;
    }
  }
  if (move.status.phase === 'failed')
    throw refused(`The move of ${claimsOfMove(move)} has failed: ${move.status.message}.`);
  return move;
}

export const pauseText = ({ status: { stoppedSeconds } }: VolumeMoveObject): string =>
  stoppedSeconds === undefined ? '' : `; its pods were stopped for ${stoppedSeconds} s`;

export function oldDataText({ metadata, status }: VolumeMoveObject): string {
  const names = status.claims.map(({ oldClaim }) => oldClaim).join(' ');
  return `The old data stays until you run: skein delete pvc ${names} -n ${metadata.namespace}\n`;
}

export const movedText = (move: VolumeMoveObject): string =>
  move.status.claims
    .map(
      ({ name, usedBytes = 0, storageClassName }) =>
        `${name}: ${binaryBytesText(usedBytes)} moved to a ${storageClassName} volume on ${move.status.node}${pauseText(move)}\n`,
    )
    .join('');

/** Moves the claims whose only data is on the machine, for a drain. Checks all moves before it starts the first. */
export async function moveVolumesOff(
  client: Client,
  node: string,
  terminal: Terminal,
): Promise<void> {
  const left = async (): Promise<
    readonly { readonly namespace: string; readonly name: string }[]
  > =>
    (await volumeReports(client, '')).flatMap(({ metadata, status }) =>
      status.isLocal && status.machines.join() === node ? metadata : [],
    );
  for (const { namespace, name } of await left())
    await startMove(client, namespace, { claims: [name] }, true);
  // A move takes along the claims that are used together with its own.
  for (let [next] = await left(); next !== undefined; [next] = await left()) {
    const move = await followMove(
      client,
      await startMove(client, next.namespace, { claims: [next.name] }),
      terminal,
    );
    terminal.out(movedText(move));
    terminal.err(oldDataText(move));
  }
}
