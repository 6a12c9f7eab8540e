// `skein move`: shows where a namespace's geo-replicated volumes are written, and moves them to another zone.

import type { Client } from '../../client/client.ts';
import { delay } from '../../client/command-ports.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirmation.ts';
import { EXIT, refused, wrongUsage } from '../../shell/failure.ts';

const NAME = 'move';
export const MOVES = '/apis/skein.dev/v1/moves';
const POLL_INTERVAL_MS = 250;
/** Longer than a zone waits before it sends the volumes back, and long enough for the recovery of a database. */
const START_TIMEOUT_MS = 300_000;

/** An object of kind Move in skein.dev/v1. */
export interface Move {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly to: string; readonly failover: boolean };
  readonly status: {
    readonly primary: string;
    readonly phase: 'Replicating' | 'CatchingUp' | 'Stopping';
    readonly claims: readonly string[];
    readonly standbys: readonly {
      readonly zone: string;
      readonly lagSeconds?: number;
      readonly isLagUnknown?: true;
      readonly problem?: string;
      readonly transferError?: string;
      /** The claims without a snapshot there. */
      readonly missing?: readonly string[];
      readonly waitsFor?: string;
    }[];
    /** A workload that is not ready in the primary zone, and why. */
    readonly notReady?: string;
    /** The claims that had no snapshot at a failover. */
    readonly withoutData?: readonly string[];
    readonly maxDataLossSeconds?: number;
    readonly protection?: {
      readonly status: string;
      readonly reason?: string;
      readonly message: string;
    };
    readonly takeover?: {
      readonly type: string;
      readonly isLossless?: boolean;
      readonly lostSince?: string;
      readonly fencedAt: string;
      readonly message: string;
    };
    readonly unreplicated: readonly { readonly zone: string; readonly claim: string }[];
  };
}

const sentence = (text: string): string => `${text[0]?.toUpperCase()}${text.slice(1)}.`;

function progressText({ spec: { to, failover }, status }: Move): string | undefined {
  if (status.phase === 'Replicating') return undefined;
  if (failover) return `Waiting until the writers in ${status.primary} have stopped or are fenced.`;
  return status.phase === 'Stopping'
    ? `Stopping the writers in ${status.primary}, and sending their last changes.`
    : `Sending snapshots to ${to}. The writers keep running meanwhile.`;
}

function standbyText(standby: Move['status']['standbys'][number]): string {
  const { zone, lagSeconds, isLagUnknown, problem } = standby;
  if (lagSeconds === undefined) return `The standby ${zone} has no usable snapshot: ${problem}.`;
  return isLagUnknown
    ? `The standby ${zone} is behind by an unknown time: ${problem}.`
    : `The standby ${zone} is ${lagSeconds} s behind.`;
}

export function moveText(move: Move): string {
  const { primary, claims, standbys, maxDataLossSeconds, protection, takeover, unreplicated } =
    move.status;
  const failover =
    maxDataLossSeconds === undefined
      ? 'Failover is manual.'
      : `Failover is automatic if it loses at most ${maxDataLossSeconds} s of writes.`;
  const lines = [
    `${move.metadata.name}: ${primary} is the primary zone of ${claims.join(', ') || 'no claim yet'}.`,
    ...standbys.map(standbyText),
    protection?.status === 'False' ? sentence(protection.message) : failover,
    progressText(move),
    takeover && `Last takeover: ${takeover.message}.`,
    ...unreplicated.map(
      ({ zone, claim }) => `Unreplicated data is kept in the claim ${claim} in ${zone}.`,
    ),
  ];
  return lines.flatMap((line) => (line === undefined ? [] : `${line}\n`)).join('');
}

async function confirmFailover(
  { args, terminal }: Invocation,
  { status }: Move,
  to: string,
): Promise<void> {
  const { primary, standbys, maxDataLossSeconds } = status;
  const standby = standbys.find(({ zone }) => zone === to);
  // The server explains why such a failover is impossible.
  if (standby === undefined) return;
  // A standby without a usable snapshot may have one by the time of the request.
  const isBounded = standby.lagSeconds !== undefined && standby.isLagUnknown !== true;
  if (!isBounded) terminal.err(`${standbyText(standby)}\n`);
  const lost = isBounded
    ? `the writes of up to the last ${standby.lagSeconds} s`
    : 'all writes since the last snapshot';
  for (const claim of standby.missing ?? [])
    terminal.err(
      `The claim ${claim} has no snapshot in ${to}. Its pods stay stopped until you accept an empty volume.\n`,
    );
  terminal.err(
    `If ${primary} does not respond, ${lost} are lost. It keeps them, should it return.\n` +
      (maxDataLossSeconds === undefined
        ? `Nothing fences the writers in ${primary}: make sure that their machines are off.\n`
        : `${to} takes over once the writers in ${primary} are fenced.\n`),
  );
  if (args.isSet('yes') === true) return;
  if (!terminal.isInteractive)
    throw wrongUsage('Cannot ask for confirmation without a terminal: add --yes.', NAME);
  await confirm(terminal, `Fail over to ${to}? Type yes: `);
}

interface MoveSpec {
  readonly to: string;
  readonly failover?: boolean;
  readonly withoutSnapshots?: boolean;
  readonly acceptEmpty?: readonly string[];
}

const movePath = (namespace: string): string => `${MOVES}/${encodeURIComponent(namespace)}`;

export const requestMove = (client: Client, name: string, spec: MoveSpec): Promise<Move> =>
  client.json({
    method: 'POST',
    path: MOVES,
    body: { apiVersion: 'skein.dev/v1', kind: 'Move', metadata: { name }, spec },
  });

export const acceptEmptyText = ({ metadata, status: { withoutData = [] } }: Move): string =>
  withoutData
    .map(
      (claim) =>
        `The claim ${claim} has no data. To start its pods on an empty volume: skein move ${metadata.name} --accept-empty ${claim}\n`,
    )
    .join('');

/** Resolves when the workloads are ready, when the volumes have gone back, or at the timeout. */
export async function awaitWorkloads(
  invocation: Invocation,
  client: Client,
  namespace: string,
): Promise<Move> {
  for (const endMs = client.clock.monotonicMs() + START_TIMEOUT_MS; ;) {
    const move = await client.json<Move>({ path: movePath(namespace) });
    if (move.status.phase !== 'Replicating') await followMove(invocation, client, move);
    else if (move.status.notReady === undefined || client.clock.monotonicMs() > endMs) return move;
    await delay(client.clock, POLL_INTERVAL_MS, invocation.terminal.interrupted);
  }
}

/** Prints the progress until the move has ended. */
export async function followMove(
  { terminal }: Invocation,
  client: Client,
  started: Move,
): Promise<Move> {
  const path = movePath(started.metadata.name);
  const printed = new Set<string | undefined>([undefined]);
  for (let move = started; ; move = await client.json<Move>({ path })) {
    if (move.status.phase === 'Replicating' || move.spec.to !== started.spec.to) return move;
    const { transferError, waitsFor } =
      move.status.standbys.find(({ zone }) => zone === move.spec.to) ?? {};
    const isFailure = !move.spec.failover && transferError !== undefined;
    for (const line of [
      progressText(move),
      isFailure ? `Retrying: ${transferError}.` : undefined,
      move.status.phase === 'CatchingUp' && waitsFor !== undefined
        ? `Waiting: ${waitsFor}.`
        : undefined,
    ]) {
      if (!printed.has(line)) terminal.err(`${line}\n`);
      printed.add(line);
    }
    await delay(client.clock, POLL_INTERVAL_MS, terminal.interrupted);
  }
}

export const moveCommand: Command = {
  name: NAME,
  summary:
    "Move a namespace's geo-replicated volumes and their workloads to another zone, or show where they are",
  usage: 'NAMESPACE',
  flags: {
    to: { value: 'ZONE', help: 'the next primary zone; the current one cancels a move' },
    failover: {
      help: 'take over from a lost zone or machine, and accept the loss of its last writes',
    },
    'accept-empty': {
      value: 'CLAIM',
      help: 'start the pods of a claim that had no snapshot at a failover on an empty volume',
    },
    yes: { help: 'do not ask before a failover' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: [
    'skein move shop',
    'skein move shop --to office',
    'skein move shop --to office --failover',
  ],
  run: async (invocation) => {
    const { args, terminal, session } = invocation;
    const format = outputFormat(args.text('output'), NAME);
    const [namespace, ...more] = args.positionals;
    if (namespace === undefined || more.length > 0)
      throw wrongUsage('Specify one namespace.', NAME);
    const to = args.text('to');
    const failover = args.isSet('failover') === true;
    if (failover && to === undefined) throw wrongUsage('--failover needs --to ZONE.', NAME);
    const { client } = await session();
    const print = (move: Move, text: string): void =>
      terminal.out(format === 'json' || format === 'yaml' ? formatValue(move, format) : text);
    const before = await client.json<Move>({ path: movePath(namespace) });
    const acceptEmpty = args.texts('accept-empty');
    if (acceptEmpty.length > 0) {
      if (to !== undefined) throw wrongUsage('Give --accept-empty or --to, not both.', NAME);
      const accepted = await requestMove(client, namespace, {
        to: before.status.primary,
        acceptEmpty,
      });
      print(
        accepted,
        `${namespace}: ${acceptEmpty.join(', ')} starts empty in ${accepted.status.primary}.\n`,
      );
      return EXIT.done;
    }
    if (to === undefined) {
      print(before, moveText(before));
      return EXIT.done;
    }
    if (failover) await confirmFailover(invocation, before, to);
    const ended = await followMove(
      invocation,
      client,
      await requestMove(client, namespace, { to, failover }),
    );
    if (ended.status.primary !== to) {
      throw refused(
        `The move was cancelled, because ${to} became unreachable, the writers did not stop, or somebody changed it.\n${moveText(ended).trimEnd()}`,
      );
    }
    if (before.status.primary === to) {
      print(ended, `${namespace}: ${to} stays the primary zone.\n`);
      return EXIT.done;
    }
    const final = await awaitWorkloads(invocation, client, namespace);
    const { primary, notReady, takeover } = final.status;
    print(final, `${namespace}: ${takeover?.message}.\n`);
    terminal.err(acceptEmptyText(final));
    if (primary !== to)
      throw refused(
        `The move has failed: the primary zone is ${primary}. See skein get events -n ${namespace} --zone ${to}`,
      );
    if (notReady !== undefined)
      throw refused(
        `The volumes are in ${to}, but ${notReady}. See skein why -n ${namespace} --zone ${to}`,
      );
    if (!failover && takeover?.lostSince !== undefined)
      throw refused(
        `${before.status.primary} failed during the move, which became a failover and lost writes.`,
      );
    return EXIT.done;
  },
};
