// What the loss of a machine or zone would stop and lose.

import type { VNode } from 'preact';
import type { Forecast, Loss } from '../../../../actors/resources/protection/forecast.ts';
import { dataLossText, outcomeText } from '../../../output/forecast-words.ts';
import type { Health } from '../../health.ts';
import { usePolled } from '../live.ts';
import { HealthMark } from '../marks.tsx';
import { Words } from '../parts.tsx';
import { Table, type Selection } from './table.tsx';

const INTERVAL_MS = 10_000;
const EVERYTHING: Selection = { includes: () => true, isNarrowed: false };

interface Row {
  readonly subject: string;
  readonly health: Health;
  readonly text: string;
  readonly remedy?: string | undefined;
}

const rowsOf = ({ workloads, claims, keepsQuorum }: Forecast): readonly Row[] => [
  ...(keepsQuorum
    ? []
    : [{ subject: 'The zone', health: 'attention', text: 'has no quorum' } as const]),
  ...workloads.map((one): Row => ({
    subject: `${one.kind} ${one.namespace}/${one.name}`,
    health: one.outcome === 'stops' ? 'attention' : 'well',
    text: outcomeText(one),
    remedy: one.outcome === 'stops' ? one.remedy : undefined,
  })),
  ...claims.map((one): Row => ({
    subject: `Claim ${one.namespace}/${one.name}`,
    health: one.loses === 'all' ? 'attention' : 'well',
    text: dataLossText(one),
    remedy: one.loses === 'all' ? one.remedy : undefined,
  })),
];

/** Shows nothing to a user who may not ask for forecasts. */
export function LossForecast({ type, name }: Loss): VNode | null {
  const path = `/apis/skein.dev/v1/lossforecasts/${encodeURIComponent(`${type}.${name}`)}`;
  const forecast = usePolled<{ readonly status: Forecast }>(path, INTERVAL_MS).value.value?.status;
  if (forecast === undefined) return null;
  return (
    <Table
      title={`If ${name} is lost`}
      rows={rowsOf(forecast)}
      keyOf={({ subject }) => subject}
      selection={EVERYTHING}
      empty="No workload stops, and no data is lost."
      columns={[
        [
          'What',
          ({ subject, health }) => (
            <>
              <HealthMark of={health} /> {subject}
            </>
          ),
        ],
        ['Result', ({ text }) => text],
        ['Remedy', ({ remedy }) => remedy !== undefined && <Words text={remedy} />],
      ]}
    />
  );
}
