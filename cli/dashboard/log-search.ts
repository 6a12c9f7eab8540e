// Turns the text of the log search field into an API query, and finds the parts of a line to highlight.
//
//   timeout -health "no route" /5\d\d/ deploy/web namespace:shop pod:web-0 node:peer-1 label:app=web

export interface LogSearch {
  readonly typed: string;
  /** The start of the search: a duration such as `1h`, or a time. */
  readonly since: string;
}

const TOKENS = /-?(?:"[^"]*"|\/(?:[^/\\\s]|\\.)+\/(?=\s|$)|[^\s"]+)/g;

const PLACES: Readonly<Record<string, string>> = {
  container: 'container',
  label: 'selector',
  namespace: 'namespace',
  node: 'node',
  ns: 'namespace',
  pod: 'pod',
};

const KINDS: Readonly<Record<string, string>> = {
  cronjob: 'CronJob',
  daemonset: 'DaemonSet',
  deploy: 'Deployment',
  deployment: 'Deployment',
  ds: 'DaemonSet',
  job: 'Job',
  statefulset: 'StatefulSet',
  sts: 'StatefulSet',
};

const unquoted = (text: string): string => text.replace(/^"(.*)"$/, '$1');

const nameIn = <T>(table: Readonly<Record<string, T>>, key = ''): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;

/** The parameters of GET /apis/skein.dev/v1/logs. */
export function logSearchQuery({ typed, since }: LogSearch): URLSearchParams {
  const query = new URLSearchParams({ since });
  for (const token of typed.match(TOKENS) ?? []) {
    const [, field, value = ''] = /^(\w+):(.+)$/.exec(token) ?? [];
    const [, kind, name = ''] = /^(\w+)\/([\w.-]+)$/.exec(token) ?? [];
    const parameter = nameIn(PLACES, field);
    const kindName = nameIn(KINDS, kind);
    if (parameter !== undefined) query.set(parameter, value);
    else if (kindName !== undefined) {
      query.set('kind', kindName);
      query.set('name', name);
    } else if (/^\/.+\/$/.test(token)) query.append('regexp', token.slice(1, -1));
    else if (/^-./.test(token)) query.append('not', unquoted(token.slice(1)));
    else if (unquoted(token) !== '') query.append('contains', unquoted(token));
  }
  return query;
}

/** Parameters of the API as flags of `skein logs`. */
const FLAGS: Readonly<Record<string, string>> = {
  container: '--container',
  contains: '--grep',
  node: '--node',
  not: '--not',
  regexp: '--regexp',
  selector: '--selector',
  since: '--since',
};

/** Quotes a text as one shell argument. */
const quoted = (text: string): string =>
  /^[\w.,:/=@%+-]+$/.test(text) ? text : `'${text.replaceAll("'", String.raw`'\''`)}'`;

/** The equivalent `skein logs` command. */
export function searchLine(query: URLSearchParams): string {
  const [namespace, kind, pod] = ['namespace', 'kind', 'pod'].map((name) => query.get(name));
  const workload = kind && `${kind.toLowerCase()}/${query.get('name')}`;
  const flags = [...query].flatMap(([name, value]) => {
    const flag = nameIn(FLAGS, name);
    if (flag === undefined) return [];
    return [`${flag}${value.startsWith('-') ? '=' : ' '}${quoted(value)}`];
  });
  const where = namespace ? `-n ${quoted(namespace)}` : '--all';
  const target = workload ?? pod;
  return ['skein logs', ...(target ? [quoted(target)] : []), where, ...flags].join(' ');
}

export interface Piece {
  readonly text: string;
  readonly isMeant: boolean;
}

const escaped = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

/** Splits a line at the search terms. Terms without a capital letter match in any case. */
export function piecesOf(line: string, contains: readonly string[]): readonly Piece[] {
  if (contains.length === 0) return [{ text: line, isMeant: false }];
  const isExact = contains.some((text) => text !== text.toLowerCase());
  const pattern = new RegExp(`(${contains.map(escaped).join('|')})`, isExact ? 'g' : 'gi');
  return line
    .split(pattern)
    .map((text, at) => ({ text, isMeant: at % 2 === 1 }))
    .filter(({ text }) => text !== '');
}

/** One log line of a search response. */
export interface LogLine {
  readonly time: string;
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly node: string;
  readonly text: string;
  /** True if the line's pod has been deleted. */
  readonly gone?: boolean;
  /** A failed request, as the ingress proxy has logged it. `pod` is then the name of its Service. */
  readonly isRequest?: boolean;
  /** Not a log line, but a note about missing lines. */
  readonly gap?: boolean;
}

/** The last JSON document of a log search response. */
export interface LogEnd {
  readonly end: true;
  readonly silent?: readonly { readonly node: string; readonly why: string }[];
  readonly late?: readonly { readonly node: string }[];
  readonly copies?: readonly {
    readonly node: string;
    readonly from: string;
    readonly until: string;
  }[];
  /** Set if there are older lines than the returned ones. */
  readonly until?: string;
}

/** Identifies a line. */
export const lineKey = ({ time, pod, container, text }: LogLine): string =>
  [time, pod, container, text].join(' ');

/** Appends newer log lines to older lines, without duplicates. */
export function joinLines(
  older: readonly LogLine[],
  newer: readonly LogLine[],
  limit: number,
): readonly LogLine[] {
  const first = newer[0]?.time ?? '';
  const known = new Set(older.filter(({ time }) => time >= first).map(lineKey));
  const fresh = newer.filter((line) => !known.has(lineKey(line)));
  return fresh.length === 0 ? older : [...older, ...fresh].slice(-limit);
}
