// Formats a sample as one line of Prometheus' text format, for federation by another Prometheus.

import { labelPairs, labelValue, METRIC_NAME, type Labels } from './labels.ts';
import { numberText } from './numbers.ts';

/** Names that every release of Prometheus reads. */
const PLAIN_METRIC = /^[a-zA-Z_:][\w:]*$/;
const PLAIN_LABEL = /^[a-zA-Z_]\w*$/;
/** The scraper fills in values of its own for these labels if they are missing. */
const FILLED_IN = ['instance', 'job'];

const escaped = (text: string): string =>
  text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"');

/**
 * Returns an empty string if the metric or a label has a name that older Prometheus releases cannot parse, since one
 * such line would fail the whole scrape.
 */
export function sampleLine(labels: Labels, value: number, atMs: number): string {
  const name = labelValue(labels, METRIC_NAME);
  const pairs = [...labelPairs(labels)].filter(([label]) => label !== METRIC_NAME);
  if (!PLAIN_METRIC.test(name) || !pairs.every(([label]) => PLAIN_LABEL.test(label))) return '';
  const missing = FILLED_IN.filter((label) => labelValue(labels, label) === '');
  const texts = [
    ...pairs.map(([label, text]) => `${label}="${escaped(text)}"`),
    ...missing.map((label) => `${label}=""`),
  ];
  return `${name}{${texts.join(',')}} ${numberText(value)} ${Math.round(atMs)}\n`;
}
