// `skein why zone/NAME`: says what the loss of a zone would stop, and what to change.

import type { Forecast } from '../../actors/index.ts';
import { formatTable } from '../output/table.ts';
import type { Evacuation } from '../../actors/index.ts';
import { priceText, replicasText } from '../zones/evacuation-text.ts';

type Status = Evacuation['status'];

function stopRows({ stops, stays = [], staying = 0 }: Status): readonly (readonly string[])[] {
  const others = stays.filter(({ isNamed }) => isNamed !== true);
  return [
    ...stops.map(({ kind, namespace, name, why = '', remedy = '' }) => [
      `${kind} ${namespace}/${name}`,
      why,
      remedy,
    ]),
    ...others.map(({ namespace, name, why }) => [`Pod ${namespace}/${name}`, why, '']),
    ...(staying > stays.length ? [[`up to ${staying - stays.length} more pods`, '', '']] : []),
  ];
}

const moveRows = ({ moves }: Status): readonly (readonly string[])[] =>
  moves.map(({ namespace, name, copies, to, isOnlyZone }) => [
    `${namespace}/${name}`,
    String(copies),
    replicasText(to),
    isOnlyZone === true
      ? 'down: run two or more replicas, with atLeast: 2'
      : 'served by other zones',
  ]);

function notes(zone: string, { missingMillis, writes, keepsMajority, stays, volumes }: Status) {
  const lines = Object.entries(missingMillis).map(
    ([other, millis]) =>
      `${other} lacks ${priceText(millis / 1_000)} CPUs for these replicas: add machines there, or run fewer replicas.`,
  );
  for (const { kind, namespace, name, to } of volumes.filter(({ isAutomatic }) => isAutomatic))
    lines.push(
      `${kind} ${namespace}/${name} fails over to ${to} in about 45 s, and loses its last writes.`,
    );
  if (writes.length > 0) {
    lines.push(
      !keepsMajority
        ? `Writes to ${writes.join(', ')} stop until ${zone} returns, because the other zones have no majority of the votes. Add a witness: skein token create --new-zone NAME --witness`
        : `Writes to ${writes.join(', ')} pause for about 35 s, until another zone is their home zone.`,
    );
  }
  if (stays === undefined)
    lines.push(
      `Namespaces that this zone does not have, and bare pods, are listed only by a peer of ${zone}.`,
    );
  return lines.map((line) => `${line}\n`).join('');
}

export function zoneLossText(
  { metadata: { name: zone }, status }: Evacuation,
  claims: Forecast['claims'],
): string {
  const stops = stopRows(status);
  const moves = moveRows(status);
  const lost = claims
    .filter(({ loses }) => loses === 'all')
    .map(({ namespace, name, why = '', remedy = '' }) => [
      `claim ${namespace}/${name}`,
      why,
      remedy,
    ]);
  return [
    stops.length === 0
      ? `If zone ${zone} is lost, no workload stops until it returns.\n`
      : `If zone ${zone} is lost, these stop until it returns:\n\n${formatTable([['STOPS', 'WHY', 'WHAT TO CHANGE'], ...stops])}`,
    moves.length === 0
      ? ''
      : formatTable([['FAILS OVER', 'COPIES', 'TO', 'FOR THE FIRST 30 S'], ...moves]),
    lost.length === 0 ? '' : formatTable([['LOSES ALL DATA', 'WHY', 'WHAT TO CHANGE'], ...lost]),
    notes(zone, status),
  ]
    .filter((part) => part !== '')
    .join('\n');
}
