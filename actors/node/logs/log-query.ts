// Parses the parameters of a log search, as given to the API. Pure.

import {
  failedWith,
  ok,
  type Result,
  parseDurationMs,
  PLAIN_DURATION,
} from '../../../runtime/index.ts';
import { userPattern } from '../../values/user-pattern.ts';
import { parseLabelSelector } from '../../kinds/values/label-selectors.ts';
import { patternSize } from '../../values/pattern-size.ts';
import { PATTERN_SIZE_LIMIT, PATTERNS_TOO_LARGE } from '../../promql/label-pattern.ts';
import { readLineTime } from './found-line.ts';
import type { PeerLogQuery } from './peer-query.ts';

export interface LogQuery {
  /** The query, without the caller's authorisation scope. */
  readonly query: Omit<PeerLogQuery, 'scope'>;
  /** Only this node is asked. */
  readonly node: string | undefined;
}

const LINES_DEFAULT = 1_000;
const LINES_LIMIT = 10_000;
/** Context lines make the result many times longer. */
const LINES_WITH_CONTEXT_LIMIT = 1_000;
const CONTEXT_LIMIT = 20;
/** The size limit for all search texts and regular expressions together, in characters. */
const TEXTS_LIMIT = 4_096;

const PARAMETERS = [
  'namespace',
  'pod',
  'container',
  'kind',
  'name',
  'selector',
  'node',
  'contains',
  'not',
  'regexp',
  'since',
  'until',
  'limit',
  'context',
  'events',
  'requests',
];
/** Parameters that any API request may have. */
const COMMON_PARAMETERS = ['timeout', 'pretty'];

const refuse = (sentence: string): Result<never> => failedWith('invalid', sentence);

/** `90s`, `2h`, `1h30m` before now, or a time in RFC 3339. */
function readTime(name: string, text: string | null, nowMs: number): Result<number | undefined> {
  if (text === null || text === '') return ok(undefined);
  const at = readLineTime(text);
  if (at !== undefined) return ok(at.atMs);
  const agoMs = parseDurationMs(text, PLAIN_DURATION);
  if (agoMs === undefined) {
    return refuse(
      `${name}=${JSON.stringify(text)} is neither a duration such as 30s, 2h or 7d nor a time such as 2026-01-31T14:00:00Z`,
    );
  }
  return ok(nowMs - agoMs);
}

function readCount(query: URLSearchParams, name: string, usual: number, most: number) {
  const text = query.get(name) ?? '';
  if (text === '') return ok(usual);
  const count = /^\d{1,9}$/.test(text) ? Number(text) : Infinity;
  return count <= most
    ? ok(count)
    : refuse(`${name}=${JSON.stringify(text)} is not a number up to ${most}`);
}

const when = <T>(key: string, value: T | null | undefined): Record<string, T> =>
  value === undefined || value === null || value === '' ? {} : { [key]: value };

export function readLogQuery(query: URLSearchParams, nowMs: number): Result<LogQuery> {
  const unknown = [...query.keys()].find(
    (key) => ![...PARAMETERS, ...COMMON_PARAMETERS].includes(key),
  );
  if (unknown !== undefined) {
    return refuse(`unknown parameter "${unknown}": the parameters are ${PARAMETERS.join(', ')}`);
  }
  const texts = (name: string): string[] => query.getAll(name).filter((text) => text !== '');
  const contains = texts('contains');
  const not = texts('not');
  const regexp = texts('regexp');
  const all = [...contains, ...not, ...regexp];
  if (all.join('').length > TEXTS_LIMIT) {
    return refuse(`the search texts exceed ${TEXTS_LIMIT} characters in total`);
  }
  const broken = all.find((text) => text.includes('\n'));
  if (broken !== undefined) {
    return refuse(`${JSON.stringify(broken)} cannot match, because no line contains a line feed`);
  }
  if (regexp.reduce((sum, text) => sum + patternSize(text).size, 0) > PATTERN_SIZE_LIMIT) {
    return refuse(PATTERNS_TOO_LARGE);
  }
  for (const text of regexp) {
    const pattern = userPattern(text);
    if (!pattern.ok) return refuse(`regexp=${JSON.stringify(text)}: ${pattern.problem}`);
  }
  const kind = query.get('kind') ?? '';
  const name = query.get('name') ?? '';
  if ((kind === '') !== (name === '')) {
    return refuse('kind and name must be given together, as in kind=Deployment&name=web');
  }
  const selector = parseLabelSelector(query.get('selector') ?? '');
  if (!selector.ok) return selector;
  const since = readTime('since', query.get('since'), nowMs);
  if (!since.ok) return since;
  const until = readTime('until', query.get('until'), nowMs);
  if (!until.ok) return until;
  const context = readCount(query, 'context', 0, CONTEXT_LIMIT);
  if (!context.ok) return context;
  const most = context.value === 0 ? LINES_LIMIT : LINES_WITH_CONTEXT_LIMIT;
  const limit = readCount(query, 'limit', LINES_DEFAULT, most);
  if (!limit.ok) return limit;
  const what = (['events', 'requests'] as const).find((one) => query.get(one) === 'true');
  return ok({
    node: query.get('node') ?? undefined,
    query: {
      what: what ?? 'logs',
      ...when('namespace', query.get('namespace')),
      ...when('pod', query.get('pod')),
      ...when('container', query.get('container')),
      ...(kind !== '' && { owner: { kind, name } }),
      selector: selector.value.map((one) => ({ ...one, values: [...one.values] })),
      contains,
      not,
      regexp,
      ...when('sinceMs', since.value),
      ...when('untilMs', until.value),
      limit: Math.max(1, limit.value),
      context: context.value,
    },
  });
}
