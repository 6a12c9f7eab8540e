// `skein status`: the state of the queried peer, and the addresses at which it serves Services.

import type { OperationObject } from '../../../actors/index.ts';
import type { Command } from '../../shell/command.ts';
import { EXIT } from '../../shell/failure.ts';
import { outputFormat, formatResult } from '../../output/object-output.ts';
import { formatTable } from '../../output/table.ts';
import type { PeerStatus } from '../../../actors/index.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

/** If the data is older than this, its age is shown. */
const FRESH_MS = 2_000;
const OPERATIONS_REQUEST = { isOfOwnZone: true, isQuiet: true, timeoutMs: 3_000 };

function freshness(staleMs: number | null): string {
  if (staleMs !== null && staleMs <= FRESH_MS) return 'in contact with its zone';
  const time = staleMs === null ? 'since it started' : `for ${Math.round(staleMs / 1_000)} s`;
  return `no contact with a quorum ${time}: reads are stale, writes fail`;
}

/** Only the Raft leader knows all peers with full disks. Nothing is printed if no disk is full. */
const fullDisksLine = (names: readonly string[]): readonly (readonly [string, string])[] =>
  names.length === 0 ? [] : [['Full disks', `${[...names].sort().join(', ')}: free some space`]];

/** Formats the status for people. */
export function statusText({ status }: Pick<PeerStatus, 'status'>): string {
  const { witnesses } = status;
  const isWitness = witnesses.includes(status.name);
  const names = (peers: readonly string[]): string =>
    [...peers]
      .sort()
      .map((name) => (witnesses.includes(name) ? `${name} (witness)` : name))
      .join(', ');
  const lines: readonly (readonly [string, string])[] = [
    ['Peer', `${status.name} (${status.peer})`],
    ['Zone', status.zone],
    ['Version', status.version],
    ['Role', isWitness ? `${status.role}, witness` : status.role],
    ['Leader', status.leader ?? 'none known'],
    ['Voters', names(status.voters)],
    ['Learners', names(status.learners) || 'none'],
    ['Contact', freshness(status.staleMs)],
    ...fullDisksLine(status.fullDisks ?? []),
    ['Revision', `${status.revision} (term ${status.term}, applied ${status.appliedIndex})`],
    ['Node address', status.nodeAddress ?? 'none'],
  ];
  const facts = lines.map(([label, value]) => `${`${label}:`.padEnd(15)}${value}\n`).join('');
  if (isWitness) return `${facts}\nA witness runs no pods and serves no services.\n`;
  if (status.fronts.length === 0) return `${facts}\nNo services are served here.\n`;
  const isShared = status.fronts.some(({ elsewhere }) => elsewhere !== undefined);
  const rows = status.fronts.map((frontend) => [
    frontend.namespace,
    frontend.service,
    frontend.portName === undefined || frontend.portName === ''
      ? String(frontend.port)
      : `${frontend.port} (${frontend.portName})`,
    frontend.address,
    String(frontend.endpoints),
    ...(isShared ? [String(frontend.elsewhere ?? 0)] : []),
  ]);
  const header = ['NAMESPACE', 'SERVICE', 'PORT', 'ADDRESS', 'ENDPOINTS'];
  if (isShared) header.push('ELSEWHERE');
  return `${facts}\nServices served here:\n${formatTable([header, ...rows])}`;
}

function operationsText(operations: readonly OperationObject['status'][]): string {
  if (operations.length === 0) return '';
  const rows = operations.map(({ title, phase, by = '-', waitingFor = '' }) => [
    title,
    phase,
    by,
    waitingFor,
  ]);
  return `\nWork in progress:\n${formatTable([['WORK', 'PHASE', 'STARTED BY', 'WAITING BECAUSE'], ...rows])}`;
}

export const statusCommand: Command = {
  name: 'status',
  summary: 'Show one peer: role, leader, freshness, services it serves, and the work in progress',
  usage: '',
  flags: { output: { short: 'o', value: 'FORMAT', help: 'json or yaml' } },
  asksPeer: true,
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'));
    expectNoArguments(args, 'Specify the peer with --peer: `skein status --peer NAME`.');
    const { client } = await session();
    const own = await client.api.peerStatuses.get('self');
    // A light peer that is cut off cannot list them, and still shows its status.
    const listed = await client.api.operations.list(OPERATIONS_REQUEST).catch(() => []);
    const operations = listed.map(({ status }) => status);
    const shown = {
      ...own,
      status: { ...own.status, ...(operations.length > 0 && { operations }) },
    };
    terminal.out(formatResult(shown, format, () => statusText(own) + operationsText(operations)));
    return EXIT.done;
  },
};
