// The types of metrics, and their encoding in Prometheus' text format. Pure.

export type Labels = Readonly<Record<string, string>>;

export interface Sample {
  /** The end of the name, as for histograms: `_bucket`, `_sum`, `_count`. */
  readonly suffix?: string;
  readonly labels?: Labels;
  readonly value: number;
  /** When the value was measured, in Unix time. Default: when it is scraped. */
  readonly timestampMs?: number;
}

/** One metric with a sample for each set of labels. Names end with their unit, and those of counters with `_total`. */
export interface MetricFamily {
  readonly name: string;
  readonly help: string;
  readonly type: 'counter' | 'gauge' | 'histogram';
  readonly samples: readonly Sample[];
}

export const EXPOSITION_TYPE = 'text/plain; version=0.0.4; charset=utf-8';

/** A metric with one sample and without labels. */
export const single = (
  type: 'counter' | 'gauge',
  name: string,
  help: string,
  value: number,
): MetricFamily => ({ name, help, type, samples: [{ value }] });

const escaped = (text: string): string =>
  text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');

function labelsText(labels: Labels): string {
  const texts = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`);
  return texts.length === 0 ? '' : `{${texts.join(',')}}`;
}

const valueText = (value: number): string =>
  Number.isFinite(value) ? String(value) : value > 0 ? '+Inf' : value < 0 ? '-Inf' : 'NaN';

/** Formats metrics in Prometheus' text format. */
export function printMetrics(families: readonly MetricFamily[]): string {
  const lines: string[] = [];
  for (const { name, help, type, samples } of families) {
    lines.push(`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`);
    for (const { suffix = '', labels = {}, value, timestampMs } of samples) {
      const time = timestampMs === undefined ? '' : ` ${timestampMs}`;
      lines.push(`${name}${suffix}${labelsText(labels)} ${valueText(value)}${time}`);
    }
  }
  return `${lines.join('\n')}\n`;
}
