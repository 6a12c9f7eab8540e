// Gives up a lost zone, and restores service and protection in the others.
//
//   show the loss --> ask --> recover the vote if needed --> fail over --> remove the zone --> wait for pods and standbys

import type { Forecast, ZoneObject } from '../../actors/index.ts';
import { prepareLoginsForRemoval } from '../access/zone-logins.ts';
import type { OperationContext, Session } from '../client/session.ts';
import type { Terminal } from '../shell/terminal.ts';
import { acceptEmptyText, moveText } from './move-text.ts';
import { asFailure, isConflict, isNotFound, refused, unlessMissing } from '../shell/failure.ts';
import { awaitWorkloads, followMove, requestMove } from './moves.ts';
import { confirmUnless } from '../shell/confirmation.ts';
import { fetchForecast } from '../output/forecast-text.ts';
import { formatTable } from '../output/table.ts';
import { handOverImages } from '../images/image-handover.ts';
import { ownZoneOf } from '../client/zones/zone-choice.ts';
import { waitFor } from '../client/waiting.ts';
import type { Move } from '../../actors/index.ts';

const POLL_INTERVAL_MS = 500;
/** A large first transfer goes on after the command has ended. */
const STANDBY_TIMEOUT_MS = 60_000;
const REMOVAL_TIMEOUT_MS = 90_000;
const UNSETTLED_REASONS = ['Lagging', 'FirstTransfer', 'StandbyUnreachable'];

export interface ZoneLossOptions {
  readonly zone: string;
  /** Do not ask. */
  readonly isConfirmed: boolean;
}

const nameOf = ({ metadata }: ZoneObject): string => metadata.name;
const isSilent = ({ status }: ZoneObject): boolean => status.silentSince !== undefined;

interface Failover {
  readonly move: Move;
  readonly to: string;
}

/** The reachable zone with the most snapshots; without any, the zone that the command runs in. */
function failoverOf(move: Move, zones: readonly ZoneObject[]): Failover {
  const reachable = zones.filter((zone) => !isSilent(zone));
  const [best] = move.status.standbys
    .filter(({ zone }) => reachable.some((other) => nameOf(other) === zone))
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

/** After a failover, the former primary zone has the writes that no snapshot had taken elsewhere. */
const unreplicatedText = (moves: readonly Move[], zone: string): string =>
  moves
    .filter(
      ({ status: { takeover, primary } }) =>
        primary !== zone && takeover?.from === zone && !takeover.isLossless,
    )
    .map(
      ({ metadata: { name } }) =>
        `The volumes of ${name} have failed over from ${zone}. Their last writes before that exist only there, and are lost with it: \`skein move ${name}\` shows the interval.\n`,
    )
    .join('');

const recoveryText = (bypassed: readonly string[]): string =>
  'The other voting zones have no majority, so this zone continues with its own vote.\n' +
  bypassed
    .map(
      (zone) =>
        `That also gives up the vote of ${zone}, which is unreachable. If ${zone} will return, wait for it: otherwise it may have to join again.\n`,
    )
    .join('');

async function confirmLoss(
  terminal: Terminal,
  { zone, isConfirmed }: ZoneLossOptions,
  rows: readonly (readonly string[])[],
  { recovery, unreplicated }: Readonly<Record<'recovery' | 'unreplicated', string>>,
): Promise<void> {
  terminal.err(
    (rows.length + unreplicated.length === 0
      ? `No claim of a spread namespace loses data with ${zone}.\n`
      : rows.length === 0
        ? ''
        : formatTable([['CLAIM', 'LOSES'], ...rows])) +
      unreplicated +
      recovery +
      `Namespaces that are not spread to this zone are unknown here. Those that only ${zone} had are lost.\n` +
      `${zone} will be removed from the federation. Make sure that its machines are off: a zone that is only cut off goes on by itself.\n`,
  );
  await confirmUnless(isConfirmed, terminal, `Give up ${zone}? Type yes: `);
}

/** The removal of a home zone is refused until its lease has expired. */
async function removeAfterLease(
  { client, terminal }: OperationContext,
  zone: string,
): Promise<void> {
  const findObstacle = async (): Promise<string | undefined> => {
    try {
      await client.api.zoneChanges.create({ spec: { remove: zone } });
    } catch (error) {
      if (isConflict(error)) return asFailure(error).message;
      // An attempt whose response was lost may have removed the zone.
      if (!isNotFound(error)) throw error;
    }
    return undefined;
  };
  await waitFor(client, terminal.interrupted, findObstacle, {
    until: (obstacle) => obstacle === undefined,
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: REMOVAL_TIMEOUT_MS,
    timeoutText: String,
  });
}

/** Waits until the namespace has a standby again, or cannot get one. */
function awaitStandby(
  { client, terminal }: OperationContext,
  namespace: string,
  lost: string,
  hasOthers: boolean,
): Promise<Move> {
  const isSettled = ({ status: { standbys, protection } }: Move): boolean => {
    if (standbys.some(({ zone }) => zone === lost)) return false;
    return !hasOthers || !UNSETTLED_REASONS.includes(protection?.reason ?? '');
  };
  return waitFor(client, terminal.interrupted, () => client.api.moves.get(namespace), {
    until: isSettled,
    intervalMs: POLL_INTERVAL_MS,
    timeoutMs: STANDBY_TIMEOUT_MS,
  });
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

/** Resolves with whether the workloads of all replicated volumes run afterwards. */
export async function giveUpZone(
  session: Session,
  terminal: Terminal,
  options: ZoneLossOptions,
): Promise<boolean> {
  const { client } = session;
  const context = { client, terminal };
  const { zone } = options;
  const zones = await client.api.zones.list();
  const lost = zones.find((other) => nameOf(other) === zone);
  const moves = await client.api.moves.list();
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
  const forecast = async (): Promise<Pick<Forecast, 'workloads' | 'claims'>> =>
    (await unlessMissing(fetchForecast(client, 'zone', zone))) ?? { workloads: [], claims: [] };
  const voters = zones.filter(({ status }) => status.votes);
  const needsRecovery = voters.filter((other) => !isSilent(other)).length <= voters.length / 2;
  const bypassed = voters.filter((other) => isSilent(other) && other !== lost).map(nameOf);
  await confirmLoss(terminal, options, lossRows(failovers, await forecast()), {
    recovery: needsRecovery ? recoveryText(bypassed) : '',
    unreplicated: unreplicatedText(moves, zone),
  });

  if (needsRecovery) await client.api.zoneChanges.create({ spec: { recover: true } });
  const started = await Promise.all(
    failovers.map(({ move, to }) =>
      requestMove(client, move.metadata.name, { to, failover: true, withoutSnapshots: true }),
    ),
  );
  for (const move of started) await followMove(context, move);
  const stopped = await forecast();
  await handOverImages(context, { zone }, true);
  await prepareLoginsForRemoval(session, terminal, zone);
  if (lost !== undefined) await removeAfterLease(context, zone);
  terminal.out(`${zone} is removed.\n`);
  await session.updateLogin(zone);

  const remaining = zones.filter((other) => !isSilent(other));
  const affected = moves.filter(
    ({ status }) =>
      status.primary === zone || status.standbys.some((standby) => standby.zone === zone),
  );
  let isServed = true;
  for (const { metadata } of affected) {
    const { notReady } = (await awaitWorkloads(context, metadata.name)).status;
    const move = await awaitStandby(context, metadata.name, zone, remaining.length > 1);
    terminal.out(moveText(move));
    terminal.err(
      acceptEmptyText(move) + (notReady === undefined ? '' : `In ${metadata.name}, ${notReady}.\n`),
    );
    isServed &&= notReady === undefined;
  }
  terminal.err(stoppedText(stopped, nameOf(ownZoneOf(zones)!)));
  for (const other of zones.filter((other) => isSilent(other) && other !== lost))
    terminal.err(
      `${nameOf(other)} is unreachable too. If it will not return: skein zones lost ${nameOf(other)}\n`,
    );
  return isServed;
}
