// `skein move`: shows where a namespace's geo-replicated volumes are written, and moves them to another zone.

import { setTimeout as delay } from 'node:timers/promises';
import type { Client } from '../client/client.ts';
import { formatValue, outputFormat } from '../output/object-output.ts';
import type { Command, Invocation } from '../shell/command.ts';
import { confirm } from '../shell/confirmation.ts';
import { EXIT, refused, wrongUsage } from '../shell/failure.ts';

const NAME = 'move';
export const MOVES = '/apis/skein.dev/v1/moves';
const POLL_INTERVAL_MS = 250;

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
    }[];
    readonly maxDataLossSeconds?: number;
    readonly protection?: { readonly status: string; readonly message: string };
    readonly takeover?: {
      readonly type: string;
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

/** Prints the progress until the move has ended. */
async function follow(
  { terminal }: Invocation,
  client: Client,
  path: string,
  started: Move,
): Promise<Move> {
  const printed = new Set<string | undefined>([undefined]);
  for (let move = started; ; move = await client.json<Move>({ path })) {
    if (move.status.phase === 'Replicating' || move.spec.to !== started.spec.to) return move;
    const { transferError } = move.status.standbys.find(({ zone }) => zone === move.spec.to) ?? {};
    const isFailure = !move.spec.failover && transferError !== undefined;
    for (const line of [
      progressText(move),
      isFailure ? `Retrying: ${transferError}.` : undefined,
    ]) {
      if (!printed.has(line)) terminal.err(`${line}\n`);
      printed.add(line);
    }
    await delay(POLL_INTERVAL_MS);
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
    const path = `${MOVES}/${encodeURIComponent(namespace)}`;
    const print = (move: Move, text: string): void =>
      terminal.out(format === 'json' || format === 'yaml' ? formatValue(move, format) : text);
    const before = await client.json<Move>({ path });
    if (to === undefined) {
      print(before, moveText(before));
      return EXIT.done;
    }
    if (failover) await confirmFailover(invocation, before, to);
    const body = {
      apiVersion: 'skein.dev/v1',
      kind: 'Move',
      metadata: { name: namespace },
      spec: { to, failover },
    };
    const started = await client.json<Move>({ method: 'POST', path: MOVES, body });
    const ended = await follow(invocation, client, path, started);
    if (ended.status.primary !== to) {
      throw refused(
        `The move was cancelled, because ${to} became unreachable, the writers did not stop, or somebody changed it.\n${moveText(ended).trimEnd()}`,
      );
    }
    const result =
      before.status.primary === to
        ? `${to} stays the primary zone`
        : ended.status.takeover?.message;
    print(ended, `${namespace}: ${result}.\n`);
    return EXIT.done;
  },
};
