// `skein move`: shows where a namespace's geo-replicated volumes are written, and moves them to another zone.

import { watchHeldRequests } from '../../network/held-requests.ts';
import { outputFormat, formatResult } from '../../output/object-output.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { EXIT, refused, wrongUsage } from '../../shell/failure.ts';
import { acceptEmptyText, moveText, standbyText } from '../move-text.ts';
import { awaitWorkloads, followMove, requestMove } from '../moves.ts';
import { confirmUnless } from '../../shell/confirmation.ts';
import type { Move } from '../../../actors/index.ts';
import { onlyArgument } from '../../shell/argument-checks.ts';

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
        ? `Nothing fences the writers in ${primary}: turn their machines off, and keep them off until they can reach another zone.\n`
        : `${to} takes over once the writers in ${primary} are fenced.\n`),
  );
  await confirmUnless(args.isSet('yes') === true, terminal, `Fail over to ${to}? Type yes: `);
}

export const moveCommand: Command = {
  name: 'move',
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
    const format = outputFormat(args.text('output'));
    const namespace = onlyArgument(args, 'Specify one namespace.');
    const to = args.text('to');
    const failover = args.isSet('failover') === true;
    if (failover && to === undefined) throw wrongUsage('--failover needs --to ZONE.');
    const { client } = await session();
    const context = { client, terminal };
    const print = (move: Move, text: string): void =>
      terminal.out(formatResult(move, format, () => text));
    const before = await client.api.moves.get(namespace);
    const acceptEmpty = args.texts('accept-empty');
    if (acceptEmpty.length > 0) {
      if (to !== undefined) throw wrongUsage('Give --accept-empty or --to, not both.');
      const accepted = await requestMove(client, namespace, {
        to: before.status.primary,
        acceptEmpty: [...acceptEmpty],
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
    const describeRequests = watchHeldRequests(context, namespace);
    const ended = await followMove(context, await requestMove(client, namespace, { to, failover }));
    if (ended.status.primary !== to) {
      throw refused(
        `The move was cancelled, because ${to} became unreachable, the writers did not stop, or somebody changed it.\n${moveText(ended).trimEnd()}`,
      );
    }
    if (before.status.primary === to) {
      print(ended, `${namespace}: ${to} stays the primary zone.\n`);
      return EXIT.done;
    }
    const final = await awaitWorkloads(context, namespace);
    const { primary, notReady, takeover } = final.status;
    const isComplete =
      primary === to && notReady === undefined && takeover?.lostSince === undefined;
    const result = isComplete
      ? `${namespace} runs in ${to}. Nothing was lost.`
      : `${namespace}: ${takeover?.message}.`;
    print(final, `${[result, await describeRequests()].join(' ').trimEnd()}\n`);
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
