// Above the lines of a log search: their histogram, and the button that downloads them.

import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import { plural } from '../health.ts';
import type { LogLine, LogSearch } from '../log-search.ts';
import { histogramOf, logFileText } from '../log-summary.ts';
import { DOWNLOAD_LIMIT, searchAll } from './found-lines.ts';

const timeText = (ms: number): string =>
  new Date(ms).toLocaleTimeString(undefined, { hour12: false });

export function Histogram({ lines }: { lines: readonly LogLine[] }): VNode | null {
  const bars = useMemo(() => histogramOf(lines), [lines]);
  if (bars.length === 0) return null;
  const most = Math.max(...bars.map((bar) => bar.lines));
  const errors = bars.reduce((sum, bar) => sum + bar.errors, 0);
  const [from, to] = [lines[0]!, lines.at(-1)!].map(({ time }) => timeText(Date.parse(time)));
  return (
    <figure class="histogram">
      <svg
        role="img"
        aria-label={`The lines from ${from} to ${to}, with ${plural(errors, 'error')}`}
        viewBox={`0 0 ${bars.length} ${most}`}
        preserveAspectRatio="none"
      >
        {bars.map((bar, x) => (
          <g key={x}>
            <title>{`${timeText(bar.startMs)}: ${plural(bar.lines, 'line')}, ${plural(bar.errors, 'error')}`}</title>
            <rect x={x} y={most - bar.lines} width={0.8} height={bar.lines} />
            <rect class="error" x={x} y={most - bar.errors} width={0.8} height={bar.errors} />
          </g>
        ))}
      </svg>
      <figcaption class="soft">
        <span>{from}</span> <span>{to}</span>
      </figcaption>
    </figure>
  );
}

export function Download({ search }: { search: LogSearch }): VNode {
  const [state, setState] = useState<'idle' | 'loading' | Error>('idle');
  const download = async (): Promise<void> => {
    setState('loading');
    const href = URL.createObjectURL(
      new Blob([logFileText(await searchAll(search))], { type: 'text/plain' }),
    );
    Object.assign(document.createElement('a'), { href, download: 'logs.txt' }).click();
    URL.revokeObjectURL(href);
    setState('idle');
  };
  return (
    <>
      <button
        type="button"
        class="quiet"
        title={`The newest ${DOWNLOAD_LIMIT.toLocaleString('en')} lines of this search`}
        disabled={state === 'loading'}
        onClick={() => void download().catch(setState)}
      >
        Download
      </button>
      {state instanceof Error && <span role="alert">{state.message}</span>}
    </>
  );
}
