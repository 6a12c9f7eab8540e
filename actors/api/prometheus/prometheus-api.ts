// Prometheus' HTTP API below /prometheus, so that Grafana and promtool can query this peer like a Prometheus server.

import { Readable as Stream } from 'node:stream';
import { isObject } from '../../../runtime/index.ts';
import { sorted } from '../../promql/evaluation/sorting.ts';
import { labelValue, METRIC_NAME, type Labels } from '../../promql/labels.ts';
import type { LeafSource, MetricDescription, Missing, Steps } from '../../promql/leaf.ts';
import type { Matcher } from '../../promql/matchers.ts';
import { evaluateQuery } from '../../promql/query.ts';
import {
  EVALUATION_WORK_LIMIT,
  labelBytes,
  labelWork,
  type QueryBudget,
} from '../../promql/query-budget.ts';
import { OverloadError, QueryError } from '../../promql/query-error.ts';
import { parseSelectors } from '../../promql/syntax/parser.ts';
import { answerZoneSeries, ZONE_SERIES } from '../all-zones/series-protocol.ts';
import type { ApiOptions } from '../options.ts';
import { tenantOf } from '../flow/tenant.ts';
import { createQuerySlots, type TakeSlot } from '../query-slots.ts';
import { text, type ApiRequest, type ApiResponse, type User } from '../request/api-request.ts';
import { methodNotAllowed, noSuchPath } from '../status.ts';
import { answerPieces, labelsObject, listPieces } from './result-text.ts';
import { budgetedPieces } from './budgeted-chunks.ts';
import { alertOf, listPermitted } from './firing-alerts.ts';
import { ruleGroups, type AlertRuleObject } from './rule-groups.ts';
import { PROMETHEUS_ROOT } from './prometheus-path.ts';
import {
  durationIn,
  FORM_LIMIT_BYTES,
  formOfQuery,
  limitIn,
  stepsIn,
  timeIn,
} from './query-parameters.ts';
import { readableSeries, type Readable } from './readable-series.ts';

const API = 'api/v1/';
/** The health endpoints that `promtool check` uses. A peer that responds at all can also run queries. */
const HEALTH = ['-/healthy', '-/ready'];
const JSON_TYPE = { 'content-type': 'application/json' };
const TEXT_TYPE = { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' };

/** The Prometheus release whose API this implements. Grafana offers the features that it knows for that release. */
const LIKE_VERSION = '3.0.0';

const SLOTS = { what: 'queries', slots: 20, slotsPerUser: 10 };
/** The query slots of each API server. */
const slotsOf = new WeakMap<LeafSource, TakeSlot>();

interface Asked {
  readonly options: ApiOptions;
  readonly source: LeafSource;
  readonly user: User;
  /** The account that the slot and the memory are charged to. */
  readonly charged: string;
  readonly form: URLSearchParams;
  readonly readable: Readable;
  readonly nowMs: number;
}

const success = (data: unknown): ApiResponse =>
  text(JSON.stringify({ status: 'success', data }), 200, JSON_TYPE);

function failure(status: 400 | 413 | 429, error: string): ApiResponse {
  const isOverload = status === 429;
  const body = { status: 'error', errorType: isOverload ? 'unavailable' : 'bad_data', error };
  const headers = { ...JSON_TYPE, ...(isOverload && { 'retry-after': '1' }) };
  return text(JSON.stringify(body), status, headers);
}

/** Runs a query in a slot and within a budget. The budget stays open until the result is sent. */
async function limited(
  { source, options: { clock, series = source }, charged }: Asked,
  run: (budget: QueryBudget) => Promise<Iterator<Uint8Array>>,
): Promise<ApiResponse> {
  const takeSlot = slotsOf.getOrInsertComputed(series, () => createQuerySlots({ ...SLOTS, clock }));
  const slot = await takeSlot(charged);
  if (!slot.ok) throw new OverloadError(slot.error.message);
  const budget = source.openBudget(EVALUATION_WORK_LIMIT, charged);
  try {
    const chunks = budgetedPieces(await run(budget), budget, clock);
    return { type: 'pieces', status: 200, headers: JSON_TYPE, chunks };
  } catch (error) {
    budget.close();
    throw error;
  } finally {
    slot.value();
  }
}

function answered(asked: Asked, steps: Steps): Promise<ApiResponse> {
  const { form, source, readable, charged } = asked;
  const limit = limitIn(form);
  const lookbackMs = durationIn(form, 'lookback_delta');
  return limited(asked, async (budget) => {
    const result = await evaluateQuery(source, {
      text: form.get('query') ?? '',
      steps,
      readable,
      budget,
      user: charged,
      ...(lookbackMs !== undefined && { lookbackMs }),
    });
    return answerPieces(result, steps, limit);
  });
}

/** The readable series that `match[]` selects. Without `match[]`, all readable series. */
function selectorsOf({ form, readable }: Asked): readonly (readonly Matcher[])[] {
  const given = parseSelectors(form.getAll('match[]'));
  const wanted = given.length === 0 ? [[]] : given;
  return wanted.flatMap((matchers) => readable.map((more) => [...matchers, ...more]));
}

async function found(
  asked: Asked,
  budget: QueryBudget,
  only?: string,
): Promise<{ series: readonly Labels[]; missing: Missing }> {
  const selectors = selectorsOf(asked);
  if (selectors.length === 0) return { series: [], missing: [] };
  const fromMs = timeIn(asked.form, 'start', 0);
  const untilMs = timeIn(asked.form, 'end', asked.nowMs);
  const result = await asked.source.find(selectors, fromMs, untilMs, only, asked.charged);
  for (const labels of result.series) budget.hold(labelBytes(labels));
  return result;
}

/** Label names, or the values of the label `only`: sorted, and each once. */
const texts = (asked: Asked, only: string): Promise<ApiResponse> =>
  limited(asked, async (budget) => {
    const { series, missing } = await found(asked, budget, only);
    const distinct = new Set<string>();
    await budget.each(series, labelWork, (labels) => {
      if (only !== '') distinct.add(labelValue(labels, only));
      else for (let at = 0; at < labels.length; at += 2) distinct.add(labels[at]!);
    });
    distinct.delete('');
    const ordered = await sorted(budget, [...distinct], 2, (a, b) => (a < b ? -1 : 1));
    return listPieces('[]', ordered.slice(0, limitIn(asked.form)), JSON.stringify, missing);
  });

const metadata = (asked: Asked): Promise<ApiResponse> =>
  limited(asked, async (budget) => {
    const metric = asked.form.get('metric') ?? '';
    const named: readonly Matcher[] =
      metric === '' ? [] : [{ label: METRIC_NAME, operator: '=', value: metric }];
    const selectors = asked.readable.map((matchers) => [...named, ...matchers]);
    const { metrics, missing } =
      selectors.length === 0
        ? { metrics: [], missing: [] }
        : await asked.source.describe(selectors, asked.charged);
    for (const { name, help, unit } of metrics) budget.hold(labelBytes([name, help, unit]));
    const entry = ({ name, type, help, unit }: MetricDescription): string =>
      `${JSON.stringify(name)}:${JSON.stringify([{ type, help, unit }])}`;
    return listPieces('{}', metrics.slice(0, limitIn(asked.form)), entry, missing);
  });

function listed(
  { options, user }: Asked,
  plural: 'alerts' | 'alertrules',
): ReturnType<typeof listPermitted> {
  const { extras, objects, authorization } = options;
  return listPermitted(
    { extras, view: objects.view, authorize: authorization.authorize },
    user,
    plural,
  );
}

const ownRules = async (asked: Asked): Promise<readonly AlertRuleObject[]> =>
  (await listed(asked, 'alertrules')) as unknown as readonly AlertRuleObject[];

async function rules(asked: Asked): Promise<ApiResponse> {
  const builtIn = (await listed(asked, 'alerts')).filter(
    ({ spec }) => !isObject(spec) || !('labels' in spec),
  );
  return success({ groups: ruleGroups(await ownRules(asked), builtIn.map(alertOf)) });
}

async function alerts(asked: Asked): Promise<ApiResponse> {
  const firing = (await listed(asked, 'alerts')).map(alertOf);
  const own = (await ownRules(asked)).flatMap(({ status }) => status.alerts);
  return success({ alerts: [...firing, ...own.filter(({ state }) => state === 'pending')] });
}

const answers: Readonly<Record<string, (asked: Asked) => ApiResponse | Promise<ApiResponse>>> = {
  query: (asked) => {
    const atMs = timeIn(asked.form, 'time', asked.nowMs);
    return answered(asked, { startMs: atMs, endMs: atMs, stepMs: 0 });
  },
  query_range: (asked) => answered(asked, stepsIn(asked.form)),
  series: async (asked) => {
    if (!asked.form.has('match[]')) throw new QueryError('match[] is missing: select series');
    return limited(asked, async (budget) => {
      const { series, missing } = await found(asked, budget);
      const object = (labels: Labels): string => JSON.stringify(labelsObject(labels));
      return listPieces('[]', series.slice(0, limitIn(asked.form)), object, missing);
    });
  },
  labels: (asked) => texts(asked, ''),
  metadata,
  rules,
  alerts,
  // Exemplars are not stored.
  query_exemplars: () => success([]),
  'status/buildinfo': ({ options }) =>
    success({
      version: LIKE_VERSION,
      revision: `skein ${options.version}`,
      branch: '',
      buildUser: '',
      buildDate: '',
      goVersion: '',
    }),
};

/** `label/job/values`. Names with special characters arrive escaped, as `U__my_2e_label`. */
const LABEL = /^label\/([^/]+)\/values$/;

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new QueryError(`label ${JSON.stringify(segment)} is not percent-encoded UTF-8`);
  }
}

function labelName(segment: string): string {
  const name = decoded(segment);
  if (!name.startsWith('U__')) return name;
  return name
    .slice(3)
    .replace(/__|_([\da-f]{1,6})_/gi, (_, point?: string) =>
      point === undefined ? '_' : String.fromCodePoint(Math.min(parseInt(point, 16), 0x10ffff)),
    );
}

/** Prometheus federation: the newest values, for a Prometheus server that stores them elsewhere or longer. */
function federated(asked: Asked): ApiResponse {
  const selectors = selectorsOf(asked);
  const lines = selectors.length === 0 ? [] : asked.source.newest(selectors, asked.charged);
  const stream = Stream.from(lines, { objectMode: false });
  return { type: 'stream', status: 200, headers: TEXT_TYPE, stream };
}

async function answerAt(asked: Asked, path: string): Promise<ApiResponse> {
  if (path === 'federate') return federated(asked);
  if (HEALTH.includes(path)) return text('ok\n');
  if (!path.startsWith(API)) throw noSuchPath();
  const endpoint = path.slice(API.length);
  const [, label] = LABEL.exec(endpoint) ?? [];
  if (label !== undefined) return texts(asked, labelName(label));
  if (!Object.hasOwn(answers, endpoint)) throw noSuchPath();
  return answers[endpoint]!(asked);
}

/**
 * Serves a path below /prometheus. Any user may query, and sees only what their other rights let them read. `zones` is
 * a source of several zones, each of which applies the user's rights itself.
 */
export async function answerPrometheus(
  options: ApiOptions,
  request: ApiRequest,
  path: string,
  user: User,
  zones?: LeafSource,
): Promise<ApiResponse> {
  const { objects, authorization, clock } = options;
  const source = zones ?? options.series;
  if (source === undefined) throw noSuchPath();
  if (!['GET', 'HEAD', 'POST'].includes(request.method)) throw methodNotAllowed();
  if (request.body.length > FORM_LIMIT_BYTES) {
    return failure(413, `the form is too large, the limit is ${FORM_LIMIT_BYTES / 1024} KiB`);
  }
  const readable = zones ? [[]] : readableSeries(objects.view, authorization.authorize, user);
  const form = formOfQuery(request);
  const charged = tenantOf(user.name);
  const asked = { options, source, user, charged, form, readable, nowMs: clock.wallMs() };
  try {
    if (request.isFromZone === true && path === PROMETHEUS_ROOT + ZONE_SERIES) {
      const bytes = await answerZoneSeries(source, readable, charged, request.body);
      return { type: 'bytes', status: 200, headers: {}, bytes };
    }
    return await answerAt(asked, path.slice(PROMETHEUS_ROOT.length));
  } catch (error) {
    if (!(error instanceof QueryError)) throw error;
    return failure(error instanceof OverloadError ? 429 : 400, error.message);
  }
}
