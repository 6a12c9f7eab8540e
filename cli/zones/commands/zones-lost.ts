// `skein zones lost`: gives up a zone, and restores service and protection in the others.
//
//   show the loss --> ask --> recover the vote if needed --> fail over --> remove the zone --> wait for pods and standbys

import type { Forecast } from '../../../actors/index.ts';
import type { Client } from '../../client/client.ts';
import { delay } from '../../client/command-ports.ts';
import { ownZoneOf } from '../../client/zones/zone-choice.ts';
import { handOverImages } from '../../images/image-handover.ts';
import { fetchForecast } from '../../output/forecast-text.ts';
import { formatTable } from '../../output/table.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { confirm } from '../../shell/confirmation.ts';
import { EXIT, isConflict, isNotFound, refused, wrongUsage } from '../../shell/failure.ts';
import {
  acceptEmptyText,
  awaitWorkloads,
  followMove,
  MOVES,
  moveText,
  requestMove,
  type Move,
} from './move.ts';
import { changeZones } from './zones-change.ts';
import type { ZoneObject } from './zones.ts';

const NAME = 'zones lost';
const POLL_INTERVAL_MS = 500;
/** A large first transfer goes on after the command has ended. */
const STANDBY_TIMEOUT_MS = 60_000;
const REMOVAL_TIMEOUT_MS = 90_000;

const nameOf = ({ metadata }: ZoneObject): string => metadata?.name ?? '';
const isSilent = ({ status }: ZoneObject): boolean => status?.silentSince !== undefined;

const list = async <T>(client: Client, path: string): Promise<readonly T[]> =>
  (await client.json<{ readonly items: readonly T[] }>({ path })).items;

interface Failover {
  readonly move: Move;
  readonly to: string;
}

/** The reachable zone with the most snapshots; without any, the zone that the command runs in. */
function failoverOf(move: Move, zones: readonly ZoneObject[]): Failover {
  const reachable = zones.filter((zone) => !isSilent(zone));
  const [best] = move.status.standbys
    .filter(({ zone }) => reachable.some((one) => nameOf(one) === zone))
    .toSorted((a, b) => (a.missing?.length ?? 0) - (b.missing?.length ?? 0));
  return {
    move,
    to: best?.zone ?? nameOf(ownZoneOf(zones)!),
  };
}

function lossRows(
  failovers: readonly Failover[],
  { claims }: Pick<Forecast, 'claims'>,
): readonly (readonly string[])[] {
  const replicated = failovers.flatMap(({ move: { metadata, status }, to }) => {
    const {
      lagSeconds,
      isLagUnknown,
      missing = [],
    } = status.standbys.find(({ zone }) => zone === to) ?? {};
    const recent =
      isLagUnknown === true
        ? 'the writes since its last snapshot, whose age is unknown'
        : `the writes of up to the last ${lagSeconds} s`;
    return status.claims.map((name) => [
      `${metadata.name}/${name}`,
      lagSeconds === undefined || missing.includes(name)
        ? 'all its data: it has no snapshot, and its pods stay stopped'
        : `${recent}; it continues in ${to}`,
    ]);
  });
  const others = claims.filter(
    ({ namespace, name, loses }) =>
      loses === 'all' && !replicated.some(([id]) => id === `${namespace}/${name}`),
  );
  return [
    ...replicated,
    ...others.map(({ namespace, name }) => [
      `${namespace}/${name}`,
      'all its data, and its pods stay stopped',
    ]),
  ];
}

const recoveryText = (bypassed: readonly string[]): string =>
  'The other voting zones have no majority, so this zone continues with its own vote.\n' +
  bypassed
    .map(
      (zone) =>
        `That also gives up the vote of ${zone}, which is unreachable. If ${zone} will return, wait for it: otherwise it may have to join again.\n`,
    )
    .join('');

async function confirmLoss(
  { args, terminal }: Invocation,
  zone: string,
  rows: readonly (readonly string[])[],
  recovery: string,
): Promise<void> {
  terminal.err(
    (rows.length === 0
      ? `No claim of a spread namespace loses data with ${zone}.\n`
      : formatTable([['CLAIM', 'LOSES'], ...rows])) +
      recovery +
      `Namespaces that are not spread to this zone are unknown here. Those that only ${zone} had are lost.\n` +
      `${zone} will be removed from the federation. Make sure that its machines are off: a zone that is only cut off goes on by itself.\n`,
  );
  if (args.isSet('yes') === true) return;
  if (!terminal.isInteractive)
    throw wrongUsage('Cannot ask for confirmation without a terminal: add --yes.', NAME);
  await confirm(terminal, `Give up ${zone}? Type yes: `);
}

/** The removal of a home zone is refused until its lease has expired. */
async function removeZone({ terminal }: Invocation, client: Client, zone: string): Promise<void> {
  for (const endMs = client.clock.monotonicMs() + REMOVAL_TIMEOUT_MS; ;) {
    try {
      await changeZones(client, { remove: zone });
      return;
    } catch (error) {
      if (!isConflict(error) || client.clock.monotonicMs() > endMs) throw error;
    }
    await delay(client.clock, POLL_INTERVAL_MS, terminal.interrupted);
  }
}

/** Waits until the namespace has a standby again, or cannot get one. */
async function awaitStandby(
  { terminal }: Invocation,
  client: Client,
  namespace: string,
  lost: string,
  hasOthers: boolean,
): Promise<Move> {
  for (const endMs = client.clock.monotonicMs() + STANDBY_TIMEOUT_MS; ;) {
    const move = await client.json<Move>({ path: `${MOVES}/${namespace}` });
    const { standbys, protection } = move.status;
    const isSettled =
      standbys.every(({ zone }) => zone !== lost) &&
      (!hasOthers ||
        !['Lagging', 'FirstTransfer', 'StandbyUnreachable'].includes(protection?.reason ?? ''));
    if (isSettled || client.clock.monotonicMs() > endMs) return move;
    await delay(client.clock, POLL_INTERVAL_MS, terminal.interrupted);
  }
}

/** What stays stopped although its zone is gone, and how to start it without its data. */
const stoppedText = (
  { workloads, claims }: Pick<Forecast, 'workloads' | 'claims'>,
  here: string,
): string =>
  [
    ...claims.map(
      ({ namespace, name }) =>
        `The data of claim ${namespace}/${name} is gone. Restore it from a backup, or start it empty: skein annotate pvc ${name} -n ${namespace} --overwrite skein.dev/zones=${here}\n`,
    ),
    ...workloads
      .filter(({ outcome, kind }) => outcome === 'stops' && kind !== 'Deployment')
      .map(
        ({ kind, namespace, name }) =>
          `${kind} ${namespace}/${name} ran only there. To start it elsewhere, delete it and apply it again.\n`,
      ),
  ].join('');

async function giveUp(invocation: Invocation, zone: string): Promise<number> {
  const { terminal, session } = invocation;
  const { client } = await session();
  const zones = await list<ZoneObject>(client, '/apis/skein.dev/v1/zones');
  const lost = zones.find((one) => nameOf(one) === zone);
  const moves = await list<Move>(client, MOVES);
  const failovers = moves
    .filter(({ status }) => status.primary === zone)
    .map((move) => failoverOf(move, zones));
  // A zone that was removed may still be the primary zone of volumes.
  if (lost === undefined && failovers.length === 0)
    throw refused(
      `There is no zone ${JSON.stringify(zone)}. Known zones: ${zones.map(nameOf).join(', ')}.`,
    );
  if (lost !== undefined && !isSilent(lost))
    throw refused(
      `Zone ${zone} responds, so it is not lost. To take it out of service, run \`skein evacuate ${zone}\`; if it has no quorum, run \`skein recover\` on one of its peers.`,
    );
  const forecast = (): Promise<Pick<Forecast, 'workloads' | 'claims'>> =>
    fetchForecast(client, 'zone', zone).catch((error: unknown) =>
      isNotFound(error) ? { workloads: [], claims: [] } : Promise.reject(error as Error),
    );
  const voters = zones.filter(({ status }) => status?.votes === true);
  const needsRecovery = voters.filter((one) => !isSilent(one)).length <= voters.length / 2;
  const bypassed = voters.filter((one) => isSilent(one) && one !== lost).map(nameOf);
  await confirmLoss(
    invocation,
    zone,
    lossRows(failovers, await forecast()),
    needsRecovery ? recoveryText(bypassed) : '',
  );

  if (needsRecovery) await changeZones(client, { recover: true });
  const started = await Promise.all(
    failovers.map(({ move, to }) =>
      requestMove(client, move.metadata.name, { to, failover: true, withoutSnapshots: true }),
    ),
  );
  for (const move of started) await followMove(invocation, client, move);
  const stopped = await forecast();
  await handOverImages(invocation, { zone }, true);
  if (lost !== undefined) await removeZone(invocation, client, zone);
  terminal.out(`${zone} is removed.\n`);

  const remaining = zones.filter((one) => !isSilent(one));
  const affected = moves.filter(
    ({ status }) => status.primary === zone || status.standbys.some((one) => one.zone === zone),
  );
  let isServed = true;
  for (const { metadata } of affected) {
    const { notReady } = (await awaitWorkloads(invocation, client, metadata.name)).status;
    const move = await awaitStandby(invocation, client, metadata.name, zone, remaining.length > 1);
    terminal.out(moveText(move));
    terminal.err(
      acceptEmptyText(move) + (notReady === undefined ? '' : `In ${metadata.name}, ${notReady}.\n`),
    );
    isServed &&= notReady === undefined;
  }
  terminal.err(stoppedText(stopped, nameOf(ownZoneOf(zones)!)));
  for (const other of zones.filter((one) => isSilent(one) && one !== lost))
    terminal.err(
      `${nameOf(other)} is unreachable too. If it will not return: skein zones lost ${nameOf(other)}\n`,
    );
  return isServed ? EXIT.done : EXIT.refused;
}

export const zonesLostCommand: Command = {
  name: NAME,
  summary:
    'Give up a zone that will not return: fail its volumes over, remove it, and choose new standbys',
  usage: 'ZONE',
  flags: { yes: { help: 'do not ask' } },
  asksPeer: true,
  examples: ['skein zones lost paris'],
  run: (invocation) => {
    const [zone, ...more] = invocation.args.positionals;
    if (zone === undefined || more.length > 0)
      throw wrongUsage('Specify one zone: `skein zones` lists them.', NAME);
    return giveUp(invocation, zone);
  },
};
