// Prometheus' API below /prometheus, so that Grafana and promtool ask this peer as if it were one.

import { Readable as Stream } from 'node:stream';
import { labelPairs, labelValue, METRIC_NAME, type Labels } from '../../series/labels.ts';
import type { LeafSource, Missing, Steps } from '../../series/leaf.ts';
import type { Matcher } from '../../series/matchers.ts';
import { answerQuestion } from '../../series/question.ts';
import { QuestionError } from '../../series/question-error.ts';
import { parseSelector } from '../../series/syntax/parser.ts';
import type { GatewayOptions } from '../options.ts';
import { createPace } from '../pace.ts';
import type { ApiRequest, ApiResponse, User } from '../request/api-request.ts';
import { text } from '../request/api-request.ts';
import { methodNotAllowed, noSuchPath } from '../status.ts';
import { answerPieces, labelsObject, notesText } from './answer-text.ts';
import { firingAlerts, type FiringAlert } from './firing-alerts.ts';
import { PROMETHEUS_ROOT } from './prometheus-path.ts';
import { durationIn, formOfQuestion, limitIn, stepsIn, timeIn } from './question-form.ts';
import { readableSeries, type Readable } from './readable-series.ts';

const API = 'api/v1/';
/** What `promtool check` asks for. A peer that answers at all answers questions too. */
const HEALTH = ['-/healthy', '-/ready'];
const JSON_TYPE = { 'content-type': 'application/json' };
const TEXT_TYPE = { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' };

/** The release whose API this is. Grafana offers what it knows of that one. */
const LIKE_VERSION = '3.0.0';

interface Asked {
  readonly options: GatewayOptions;
  readonly source: LeafSource;
  readonly user: User;
  readonly form: URLSearchParams;
  readonly readable: Readable;
  readonly nowMs: number;
}

const success = (data: unknown, missing: Missing = []): ApiResponse =>
  text(`{"status":"success","data":${JSON.stringify(data)}${notesText(missing)}}`, 200, JSON_TYPE);

async function answered(asked: Asked, steps: Steps): Promise<ApiResponse> {
  const { form, source, readable, options } = asked;
  const limit = limitIn(form);
  const lookbackMs = durationIn(form, 'lookback_delta');
  const answer = await answerQuestion(source, {
    text: form.get('query') ?? '',
    steps,
    readable,
    rest: createPace(options.clock).rest,
    ...(lookbackMs !== undefined && { lookbackMs }),
  });
  const pieces = answerPieces(answer, steps, limit);
  return { type: 'pieces', status: 200, headers: JSON_TYPE, pieces };
}

/** What `match[]` selects of what may be read. Without any it is all of that. */
function selectorsOf({ form, readable }: Asked): readonly (readonly Matcher[])[] {
  const given = form.getAll('match[]').map((one) => parseSelector(one).matchers);
  const wanted = given.length === 0 ? [[]] : given;
  return wanted.flatMap((matchers) => readable.map((more) => [...matchers, ...more]));
}

async function found(
  asked: Asked,
  only?: string,
): Promise<{ series: readonly Labels[]; missing: Missing }> {
  const selectors = selectorsOf(asked);
  if (selectors.length === 0) return { series: [], missing: [] };
  const [fromMs, untilMs] = [
    timeIn(asked.form, 'start', 0),
    timeIn(asked.form, 'end', asked.nowMs),
  ];
  return asked.source.find(selectors, fromMs, untilMs, only);
}

const sorted = (texts: Iterable<string>, { form }: Asked): readonly string[] =>
  [...new Set(texts)].sort().slice(0, limitIn(form));

async function metadata(asked: Asked): Promise<ApiResponse> {
  const name = asked.form.get('metric') ?? '';
  const named: readonly Matcher[] =
    name === '' ? [] : [{ label: METRIC_NAME, operator: '=', value: name }];
  const selectors = asked.readable.map((matchers) => [...named, ...matchers]);
  const { metrics, missing } =
    selectors.length === 0 ? { metrics: [], missing: [] } : await asked.source.describe(selectors);
  const told = metrics
    .slice(0, limitIn(asked.form))
    .map(({ name: metric, type, help, unit }) => [metric, [{ type, help, unit }]] as const);
  return success(Object.fromEntries(told), missing);
}

const alertsOf = ({ options, user }: Asked): ReturnType<typeof firingAlerts> =>
  firingAlerts(
    {
      extras: options.extras,
      view: options.objects.view,
      authorize: options.authorization.authorize,
    },
    user,
  );

/** The rules that have found something: all others are part of the program. */
async function rules(asked: Asked): Promise<ApiResponse> {
  const alerts = await alertsOf(asked);
  const nameOf = ({ labels }: FiringAlert): string => labels['alertname'] ?? '';
  const firing = [...new Set(alerts.map(nameOf))].map((name) => ({
    type: 'alerting',
    name,
    query: '',
    duration: 0,
    labels: {},
    annotations: {},
    health: 'ok',
    state: 'firing',
    alerts: alerts.filter((alert) => nameOf(alert) === name),
  }));
  const group = { name: 'skein', file: 'skein', interval: 15, rules: firing };
  return success({ groups: firing.length === 0 ? [] : [group] });
}

const answers: Readonly<Record<string, (asked: Asked) => ApiResponse | Promise<ApiResponse>>> = {
  query: (asked) => {
    const atMs = timeIn(asked.form, 'time', asked.nowMs);
    return answered(asked, { startMs: atMs, endMs: atMs, stepMs: 0 });
  },
  query_range: (asked) => answered(asked, stepsIn(asked.form)),
  series: async (asked) => {
    if (!asked.form.has('match[]')) throw new QuestionError('match[] is missing: select series');
    const { series, missing } = await found(asked);
    return success(series.slice(0, limitIn(asked.form)).map(labelsObject), missing);
  },
  labels: async (asked) => {
    const { series, missing } = await found(asked, '');
    const names = series.flatMap((labels) => [...labelPairs(labels)].map(([name]) => name));
    return success(sorted(names, asked), missing);
  },
  metadata,
  rules,
  alerts: async (asked) => success({ alerts: await alertsOf(asked) }),
  // Examples beside samples are not kept.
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

/** `label/job/values`. Names with letters that are not plain come as `U__my_2e_label`. */
const LABEL = /^label\/([^/]+)\/values$/;

function decoded(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    throw new QuestionError(`label ${JSON.stringify(segment)} is not percent-encoded UTF-8`);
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

async function valuesOf(asked: Asked, segment: string): Promise<ApiResponse> {
  const name = labelName(segment);
  const { series, missing } = await found(asked, name);
  const values = series.map((labels) => labelValue(labels, name)).filter((value) => value !== '');
  return success(sorted(values, asked), missing);
}

/** The newest values, for a Prometheus that keeps them elsewhere or longer. */
function federated(asked: Asked): ApiResponse {
  const selectors = selectorsOf(asked);
  const lines = selectors.length === 0 ? [] : asked.source.newest(selectors);
  const stream = Stream.from(lines, { objectMode: false });
  return { type: 'stream', status: 200, headers: TEXT_TYPE, stream };
}

async function answerAt(asked: Asked, path: string): Promise<ApiResponse> {
  if (path === 'federate') return federated(asked);
  if (HEALTH.includes(path)) return text('ok\n');
  if (!path.startsWith(API)) throw noSuchPath();
  const place = path.slice(API.length);
  const [, label] = LABEL.exec(place) ?? [];
  if (label !== undefined) return valuesOf(asked, label);
  if (!Object.hasOwn(answers, place)) throw noSuchPath();
  return answers[place]!(asked);
}

/** Answers a path below /prometheus. Everybody may ask, and learns of what the other rights let them read. */
export async function answerPrometheus(
  options: GatewayOptions,
  request: ApiRequest,
  path: string,
  user: User,
): Promise<ApiResponse> {
  const { series: source, objects, authorization, clock } = options;
  if (source === undefined) throw noSuchPath();
  if (!['GET', 'HEAD', 'POST'].includes(request.method)) throw methodNotAllowed();
  const readable = readableSeries(objects.view, authorization.authorize, user);
  const form = formOfQuestion(request);
  const asked = { options, source, user, form, readable, nowMs: clock.wallMs() };
  try {
    return await answerAt(asked, path.slice(PROMETHEUS_ROOT.length));
  } catch (error) {
    if (!(error instanceof QuestionError)) throw error;
    const said = { status: 'error', errorType: 'bad_data', error: error.message };
    return text(JSON.stringify(said), 400, JSON_TYPE);
  }
}
