// The state of a namespace's geo-replicated volumes, as text for people.

import type { Move } from '../../actors/index.ts';

const sentence = (text: string): string => `${text[0]?.toUpperCase()}${text.slice(1)}.`;

export function progressText({ spec: { to, failover }, status }: Move): string | undefined {
  if (status.phase === 'Replicating') return undefined;
  if (failover) return `Waiting until the writers in ${status.primary} have stopped or are fenced.`;
  return status.phase === 'Stopping'
    ? `Stopping the writers in ${status.primary}, and sending their last changes.`
    : `Sending snapshots to ${to}. The writers keep running meanwhile.`;
}

export function standbyText(standby: Move['status']['standbys'][number]): string {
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

export const acceptEmptyText = ({ metadata, status: { withoutData } }: Move): string =>
  withoutData
    .map(
      (claim) =>
        `The claim ${claim} has no data. To start its pods on an empty volume: skein move ${metadata.name} --accept-empty ${claim}\n`,
    )
    .join('');
