// The plan of a zone's evacuation, as text for people.

import type { Evacuation } from '../../actors/index.ts';
import { formatTable } from '../output/table.ts';

/** Such as `aws 5, paris 7`. */
export const replicasText = (replicas: Readonly<Record<string, number>>, sign = ''): string =>
  Object.entries(replicas)
    .map(([zone, count]) => `${zone} ${sign}${count}`)
    .join(', ');

export const priceText = (price: number): string => String(Number(price.toPrecision(2)));

function movesText({ moves, pinned }: Evacuation['status']): string {
  if (moves.length === 0)
    return pinned.length > 0 ? '' : 'No replicas of spread Deployments run in this zone.\n';
  const rows = moves.map(({ namespace, name, copies, to, addedPrice = 0 }) => [
    `${namespace}/${name}`,
    String(copies),
    replicasText(to),
    addedPrice === 0 ? '-' : `${addedPrice > 0 ? '+' : ''}${priceText(addedPrice)}`,
  ]);
  return formatTable([['DEPLOYMENT', 'COPIES', 'TO', 'PRICE AN HOUR'], ...rows]);
}

/** The workloads that do not move. */
export const pinnedText = ({ metadata, status: { pinned, stops } }: Evacuation): string =>
  [
    ...pinned.map(
      ({ namespace, name, claims }) =>
        `${namespace}/${name} stays in ${metadata.name} with the data of its claim ${claims.join(', ')}`,
    ),
    ...stops
      .filter(({ kind, isMovable }) => kind !== 'Deployment' && isMovable !== true)
      .map(({ kind, namespace, name }) => `${kind} ${namespace}/${name} stays in ${metadata.name}`),
  ]
    .map((stays) => `${stays}, and is down while that zone is.\n`)
    .join('');

export const volumesText = ({ status: { volumes } }: Evacuation): string =>
  volumes
    .map(
      ({ kind, namespace, name, to }) =>
        `${kind} ${namespace}/${name} moves to ${to} with its data, and pauses for some seconds.\n`,
    )
    .join('');

export function planText(evacuation: Evacuation): string {
  const { metadata, status } = evacuation;
  const { missingMillis, stays, staying = 0, writes } = status;
  const { name: zone } = metadata;
  const lines = Object.entries(missingMillis).map(([other, millis]) => {
    const processors = priceText(millis / 1_000);
    return `${other} lacks capacity: it needs ${processors} more CPUs. Replicas that do not fit there stay in ${zone}.`;
  });
  if (writes.length > 0) {
    const names = writes.join(', ');
    lines.push(
      `Another zone becomes the home zone of these namespaces once it has mirrored them completely: ${names}.`,
    );
  }
  if (stays === undefined) {
    lines.push(`To list the other pods of ${zone}, run this command against one of its peers.`);
  } else if (stays.length > 0) {
    const rows = stays.map(({ namespace, name, why }) => [`${namespace}/${name}`, why]);
    const more = staying > stays.length ? [`and ${staying - stays.length} more pods`] : [];
    lines.push('', formatTable([['STAYS', 'WHY'], ...rows]).trimEnd(), ...more);
  }
  return `${movesText(status)}${volumesText(evacuation)}${pinnedText(evacuation)}${lines.map((line) => `${line}\n`).join('')}`;
}
