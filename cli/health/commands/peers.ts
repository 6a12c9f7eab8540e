// `skein peers`: lists the peers, as the queried peer sees them.

import type { Command } from '../../shell/command.ts';
import { EXIT } from '../../shell/failure.ts';
import { outputFormat, formatSkeinObjects } from '../../output/object-output.ts';
import { cellText, formatTable } from '../../output/table.ts';
import { ageText } from '../../output/outline.ts';
import type { PeerObject } from '../../../actors/index.ts';
import { expectNoArguments } from '../../shell/argument-checks.ts';

/** The peer's Raft role, with a note if the peer is a witness. */
const roleText = (peer: PeerObject): string | undefined =>
  peer.spec.witness === true ? `${peer.status.role},witness` : peer.status.role;

const percent = (part: number | undefined): string =>
  part === undefined ? '' : `${Math.round(part * 100)}%`;

const HEADER = 'NAME STATE ROLE ZONE CPU MEMORY DRIVERS PRICE VERSION UPDATED'.split(' ');
const WIDE = ['JOINED', 'API', 'NODE-ADDRESS', 'ADDRESSES', 'PEER-ID', 'LABELS'];

/** Like a Node's status, the state also shows why no new pods are scheduled on the peer. */
const stateText = ({ status }: PeerObject): string | undefined =>
  status.unschedulable === true ? `${status.state},cordoned` : status.state;

const ageOf = (time: string | undefined, nowMs: number): string =>
  time === undefined ? '' : ageText(time, nowMs);

function row(peer: PeerObject, isWide: boolean, nowMs: number): readonly string[] {
  const { metadata, spec, status } = peer;
  const labels = Object.entries(spec.labels);
  const cells = [
    metadata.name,
    stateText(peer),
    roleText(peer),
    spec.zone,
    percent(status.load?.cpu),
    percent(status.load?.memory),
    status.drivers?.join(',') ?? '',
    status.price ?? '',
    status.version,
    ageOf(status.factsTime, nowMs),
  ];
  const more = [
    ageOf(metadata.creationTimestamp, nowMs),
    status.api,
    status.nodeAddress,
    spec.addresses.join(','),
    spec.peerId,
    labels.map(([key, value]) => `${key}=${value}`).join(','),
  ];
  return [...cells, ...(isWide ? more : [])].map(cellText);
}

/** Formats the table, sorted by name. */
export function peersTable(
  peers: readonly PeerObject[],
  isWide: boolean,
  nowMs = Date.now(),
): string {
  return formatTable([
    isWide ? [...HEADER, ...WIDE] : HEADER,
    ...peers.map((peer) => row(peer, isWide, nowMs)),
  ]);
}

export const peersCommand: Command = {
  name: 'peers',
  summary: 'Show all peers: alive, dead, removed; role, zone, load',
  usage: '',
  flags: { output: { short: 'o', value: 'FORMAT', help: 'wide, json, yaml or name' } },
  asksPeer: true,
  run: async ({ args, terminal, session }) => {
    expectNoArguments(
      args,
      '`skein peers` takes no arguments; `skein get peer NAME` shows one peer.',
    );
    const format = outputFormat(args.text('output'));
    const { client } = await session();
    const items = await client.api.peers.list();
    const peers = items.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
    const isTable = format === 'table' || format === 'wide';
    terminal.out(
      isTable
        ? peersTable(peers, format === 'wide', client.clock.wallMs())
        : formatSkeinObjects('peer', peers, format),
    );
    return EXIT.done;
  },
};
