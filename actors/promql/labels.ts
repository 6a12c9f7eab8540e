// The labels of a series, as one flat list: small in memory, quick to compare, the same on every peer.

/**
 * Alternating label names and values, sorted by name: `['__name__', 'up', 'job', 'web']`. No value is empty: a label
 * with an empty value counts as absent. The metric's name is the label `__name__`.
 */
export type Labels = readonly string[];

export const METRIC_NAME = '__name__';

/**
 * The label that distinguishes a namespace from a later namespace of the same name. Stored series have it and matchers
 * see it, but results never show it.
 */
export const NAMESPACE_UID = '__namespace_uid__';

/** Builds labels from pairs in any order. If a name occurs twice, the last value wins. */
export function labelsOf(pairs: Iterable<readonly [string, string]>): Labels {
  const known = new Map(pairs);
  const names = [...known.keys()].filter((name) => known.get(name) !== '').sort();
  return names.flatMap((name) => [name, known.get(name)!]);
}

/** The value of a label; empty if the label is absent. */
export function labelValue(labels: Labels, name: string): string {
  for (let at = 0; at < labels.length; at += 2) {
    if (labels[at] === name) return labels[at + 1]!;
  }
  return '';
}

/** A string that is equal for equal labels, for use as a `Map` key. */
export const labelsKey = (labels: Labels): string => labels.join('\u0001');

/** The labels whose names satisfy `wanted`. */
export function chosenLabels(labels: Labels, wanted: (name: string) => boolean): Labels {
  const chosen: string[] = [];
  for (let at = 0; at < labels.length; at += 2) {
    if (wanted(labels[at]!)) chosen.push(labels[at]!, labels[at + 1]!);
  }
  return chosen;
}

/** The labels as results show them. */
export const shownLabels = (stored: Labels): Labels =>
  chosenLabels(stored, (name) => name !== NAMESPACE_UID);

/** Returns the labels with one label added or replaced. An empty value removes the label. */
export function withLabel(labels: Labels, name: string, value: string): Labels {
  const result: string[] = [];
  let isPlaced = value === '';
  for (let at = 0; at < labels.length; at += 2) {
    const other = labels[at]!;
    if (!isPlaced && other >= name) {
      result.push(name, value);
      isPlaced = true;
    }
    if (other !== name) result.push(other, labels[at + 1]!);
  }
  if (!isPlaced) result.push(name, value);
  return result;
}

export function* labelPairs(labels: Labels): Generator<readonly [string, string]> {
  for (let at = 0; at < labels.length; at += 2) yield [labels[at]!, labels[at + 1]!];
}

/** Orders label sets by the first label that differs, comparing its name before its value. */
export function compareLabels(a: Labels, b: Labels): number {
  const shared = Math.min(a.length, b.length);
  for (let at = 0; at < shared; at++) {
    if (a[at] !== b[at]) return a[at]! < b[at]! ? -1 : 1;
  }
  return a.length - b.length;
}

/** The labels that name and describe a metric. They do not apply to values computed from it. */
export const isNameLabel = (name: string): boolean =>
  name === METRIC_NAME || name === '__type__' || name === '__unit__';

/** Formats labels in PromQL notation: `up{job="web"}`. */
export function labelsText(labels: Labels): string {
  const pairs = [...labelPairs(labels)]
    .filter(([name]) => name !== METRIC_NAME)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`);
  return `${labelValue(labels, METRIC_NAME)}{${pairs.join(', ')}}`;
}
