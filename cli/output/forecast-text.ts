// Forecasts of a loss, as sentences for people.

import type { Forecast } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { dataLossText, outcomeText } from './forecast-words.ts';
import { formatTable } from './table.ts';

export const fetchForecast = async (
  client: Client,
  type: 'machine' | 'zone',
  name: string,
): Promise<Forecast> => (await client.api.lossForecasts.get(`${type}.${name}`)).status;

/** One row for each workload and claim, and the remedies below. */
export function forecastText(
  subject: string,
  { workloads, claims, keepsQuorum }: Forecast,
): string {
  const rows = [
    ...workloads.map((one) => [`  ${one.kind} ${one.namespace}/${one.name}`, outcomeText(one)]),
    ...claims.map((one) => [`  claim ${one.namespace}/${one.name}`, dataLossText(one)]),
    ...(keepsQuorum ? [] : [['  the zone', 'has no quorum, so nothing can be changed']]),
  ];
  const remedies = [
    ...workloads.filter(({ outcome }) => outcome === 'stops'),
    ...claims.filter(({ loses }) => loses === 'all'),
  ].flatMap(({ remedy }) => remedy ?? []);
  if (rows.length === 0) return `If ${subject} is lost, no workload stops, and no data is lost.\n`;
  return `If ${subject} is lost:\n${formatTable(rows)}${[...new Set(remedies)].map((remedy) => `To change that: ${remedy}\n`).join('')}`;
}
