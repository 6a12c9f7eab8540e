// The charts of a workload, application or machine, with their time range and changes. They query again at each new scrape.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { type Chart, type Steps, machineCharts } from '../../application/charts.ts';
import {
  DEFAULT_RANGE,
  FORMATS,
  rangePath,
  RANGES,
  requestCharts,
  resourceCharts,
  stepsOf,
  valuesOf,
} from '../../application/charts.ts';
import type { RangeAnswer } from '../../usage.ts';
import type { Workload } from '../../workloads.ts';
import { ask } from '../ask.ts';
import { useLoaded, useMay } from './hooks.ts';
import { Plot, type Plotted } from './plot.tsx';
import { changeMarks, type ChangeMark } from '../../application/change-marks.ts';
import { plainText } from '../../plain-text.ts';
import { plural } from '../../health.ts';
import { Ago } from '../parts.tsx';
import { useHistory } from './history.tsx';

interface Loaded extends Plotted {
  /** Errors, and the peers and zones whose series are missing. */
  readonly problems: readonly string[];
}

async function loadChart(chart: Chart, steps: Steps, signal: AbortSignal): Promise<Loaded> {
  const problems: string[] = [];
  const values = await Promise.all(
    chart.lines.map(async ({ source }) => {
      if (typeof source === 'number') return Array.from({ length: steps.count }, () => source);
      const answer = await ask<RangeAnswer>(rangePath(source, steps), { signal }).catch(
        (error: unknown): RangeAnswer => ({ warnings: [(error as Error).message] }),
      );
      problems.push(...(answer.warnings ?? []));
      return valuesOf(answer, steps);
    }),
  );
  return { chart, steps, values, problems };
}

interface CardProps {
  readonly chart: Chart;
  readonly plotted: Plotted | undefined;
  readonly marks: readonly ChangeMark[];
}

function ChartCard({ chart, plotted, marks }: CardProps): VNode {
  const [cursor, setCursor] = useState<number | undefined>(undefined);
  const { lines, unit, title } = plotted?.chart ?? chart;
  const textAt = (line: number): string => {
    const value = plotted?.values[line]?.at(cursor ?? -1) ?? null;
    return value === null ? '–' : FORMATS[unit](value);
  };
  const marked = marks.find(({ step }) => cursor !== undefined && Math.abs(step - cursor) <= 1);
  const hasData = plotted?.values[0]?.some((value) => value !== null) === true;
  const time = plotted && cursor !== undefined && plotted.steps.start + cursor * plotted.steps.step;
  return (
    <figure class="app-card app-chart" aria-label={title}>
      <figcaption>
        <h3>{title}</h3>
        {typeof time === 'number' && (
          <time class="soft">
            {new Date(time * 1_000).toLocaleString([], { dateStyle: 'short', timeStyle: 'short' })}
          </time>
        )}
        <b>{textAt(0)}</b>
      </figcaption>
      <div class="app-plot">
        {hasData && <Plot plotted={plotted} marks={marks} onCursor={setCursor} />}
        {marked !== undefined && <p class="app-mark-text">{plainText(marked.text)}</p>}
        {!hasData && (
          <p class="soft">{plotted === undefined ? 'Loading…' : 'No data in this period'}</p>
        )}
      </div>
      <ul class="app-legend">
        {lines.length > 1 &&
          lines.map(({ label, colour, source }, at) => (
            <li key={label}>
              <i class={`app-${colour} ${typeof source === 'number' ? 'app-dashed' : ''}`} />
              {label} {textAt(at)}
            </li>
          ))}
      </ul>
    </figure>
  );
}

interface Props {
  /** Empty for a machine. */
  readonly namespace: string;
  readonly machine?: { readonly name: string; readonly zone: string };
  /** The URL of the page. */
  readonly link: string;
  /** The workload whose use of resources is shown. */
  readonly workload?: Workload;
  /** The Services to which the ingress proxy sends requests. */
  readonly services: readonly string[];
  readonly query: URLSearchParams;
  readonly nowMs: number;
}

export function Charts({
  namespace,
  machine,
  link,
  workload,
  services,
  query,
  nowMs,
}: Props): VNode | null {
  const isAllowed = useMay({
    verb: 'get',
    group: 'metrics.k8s.io',
    resource: machine ? 'nodes' : 'pods',
    namespace,
  });
  const { items } = useHistory(namespace);
  const range = RANGES.has(query.get('range') ?? '') ? query.get('range')! : DEFAULT_RANGE;
  const steps = stepsOf(RANGES.get(range)!, nowMs);
  const changes = items.filter(
    ({ status }) => !machine || (status.kind === 'Node' && status.name === machine.name),
  );
  const marks = changeMarks(changes, steps);
  const charts = [
    ...(machine === undefined ? [] : machineCharts(machine.name, machine.zone, steps.step)),
    ...(services.length === 0 ? [] : requestCharts(namespace, services, steps.step)),
    ...(workload === undefined ? [] : resourceCharts(workload, steps.step)),
  ];
  // A long range is queried again only when it has a new step, and a hidden page queries nothing.
  const key = document.hidden ? '' : JSON.stringify([charts, Math.floor(steps.start / steps.step)]);
  const loaded = useLoaded(key, async (signal) =>
    key === '' ? [] : Promise.all(charts.map((chart) => loadChart(chart, steps, signal))),
  );
  const [, redraw] = useState(document.hidden);
  useEffect(() => {
    const onChange = (): void => redraw(document.hidden);
    document.addEventListener('visibilitychange', onChange);
    return () => document.removeEventListener('visibilitychange', onChange);
  }, []);
  if (isAllowed === false || charts.length === 0) return null;
  const problems = new Set(loaded?.flatMap((one) => one.problems));
  return (
    <section aria-labelledby="metrics">
      <div class="app-heading">
        <h2 id="metrics">Metrics</h2>
        <div class="app-ranges" role="group" aria-label="Time range">
          {[...RANGES.keys()].map((one) => (
            <a
              key={one}
              href={`${link}?range=${one}`}
              {...(one === range && { 'aria-current': 'true' })}
            >
              {one}
            </a>
          ))}
        </div>
      </div>
      {[...problems].map((problem) => (
        <p key={problem} class="app-notice" role="status">
          The charts may be incomplete: {problem}
        </p>
      ))}
      <div class="app-charts">
        {charts.map((chart) => (
          <ChartCard
            key={chart.unit}
            chart={chart}
            marks={marks}
            plotted={loaded?.find((one) => one.chart.unit === chart.unit)}
          />
        ))}
      </div>
      {marks.length > 0 && (
        <details class="notes">
          <summary>{plural(marks.length, 'change')} in this period</summary>
          <ol class="changes">
            {marks.map(({ seconds, text }) => (
              <li key={`${seconds} ${text}`}>
                <Ago time={new Date(seconds * 1_000).toISOString()} nowMs={nowMs} />
                <span>{plainText(text)}</span>
              </li>
            ))}
          </ol>
        </details>
      )}
    </section>
  );
}
