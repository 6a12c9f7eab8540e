// The series of several zones as one source for PromQL. Each series gains the label `zone`.

import { orUndefined, pack, unpack } from '../../../runtime/index.ts';
import { labelsKey, withLabel, type Labels } from '../../promql/labels.ts';
import { SERIES_LIMIT, stepCount, VALUES_LIMIT } from '../../promql/leaf.ts';
import type { Fold, LeafQuery, LeafSeries, LeafSource } from '../../promql/leaf.ts';
import { labelsTest, type Matcher } from '../../promql/matchers.ts';
import { OverloadError, QueryError } from '../../promql/query-error.ts';
import { receivedSeries, type SeriesResponse } from '../../promql/query-messages.ts';
import type { ApiOptions } from '../options.ts';
import { answerPrometheus } from '../prometheus/prometheus-api.ts';
import { PROMETHEUS_ROOT } from '../prometheus/prometheus-path.ts';
import type { ApiRequest, ApiResponse } from '../request/api-request.ts';
import { noSuchPath } from '../status.ts';
import { missingOf, missingText, zoneHeaders, type MissingZone } from './missing-zones.ts';
import { ZONE_SERIES, zoneSeries } from './series-protocol.ts';
import { isDenied, type ZoneClient } from './zone-client.ts';
import { zonesFor } from './zone-scope.ts';

const ZONE = 'zone';

type Selector = readonly Matcher[];

const namespaceIn = (selector: Selector): string =>
  selector.find(({ label, operator }) => label === 'namespace' && operator === '=')?.value ?? '';

const withoutZone = (selector: Selector): Selector =>
  selector.filter(({ label }) => label !== ZONE);

/** Whether the selector can match series of the zone. */
const covers = ({ view }: ZoneClient, zone: string, selector: Selector): boolean =>
  zonesFor(view, namespaceIn(selector)).includes(zone) &&
  labelsTest(selector.filter(({ label }) => label === ZONE))([ZONE, zone]);

const keepsZone = (fold: Fold | undefined): boolean =>
  fold === undefined || fold.labels.includes(ZONE) !== fold.without;

/** Whether a series that a zone has sent has the shape that the evaluator relies on. */
const fits = ({ leaf, steps }: LeafQuery, { values, times }: LeafSeries): boolean =>
  values.length === (leaf.apply === 'samples' ? times?.length : stepCount(steps));

function decoded(bytes: Buffer | undefined) {
  return orUndefined(() => zoneSeries.safeParse(bytes && unpack(bytes)).data);
}

function requireLimits(series: number, values: number): void {
  if (series <= SERIES_LIMIT && values <= VALUES_LIMIT) return;
  throw new QueryError(
    `the zones together have more than ${SERIES_LIMIT} series or ${VALUES_LIMIT} values for this query: select fewer`,
  );
}

interface ZoneResponses {
  readonly zone: string;
  /** The indexes of the selectors that the zone was asked for. */
  readonly asked: readonly number[];
  readonly responses: readonly SeriesResponse[];
}

/** Asks each zone for the selectors that cover it. Adds the zones that contribute nothing, or a part, to `absent`. */
async function askZones(
  client: ZoneClient,
  absent: MissingZone[],
  selectors: readonly Selector[],
  queryOf: (asked: readonly number[]) => unknown,
): Promise<{ readonly zones: readonly ZoneResponses[]; readonly missing: readonly string[] }> {
  const { view } = client;
  const notes: string[] = [];
  const ask = async (zone: string): Promise<readonly ZoneResponses[]> => {
    const asked = [...selectors.keys()].filter((at) => covers(client, zone, selectors[at]!));
    if (asked.length === 0) return [];
    const target = PROMETHEUS_ROOT + ZONE_SERIES;
    const answer = await client.bytes(zone, { method: 'POST', target, body: pack(queryOf(asked)) });
    const { error } = answer.body;
    if (typeof error === 'string') {
      throw new (answer.status === 429 ? OverloadError : QueryError)(`zone ${zone}: ${error}`);
    }
    const found = decoded(answer.bytes);
    if (found === undefined) {
      absent.push(missingOf(answer));
      return [];
    }
    notes.push(...found.missing.slice(0, 20).map((text) => `zone ${zone}: ${text}`));
    // A zone leaves out, without an error, what the user may not read.
    const namespaces = new Set(asked.map((at) => namespaceIn(selectors[at]!)));
    const [namespace = ''] = namespaces.size === 1 ? namespaces : [];
    const access = { verb: 'get', group: 'metrics.k8s.io', resource: 'pods', namespace };
    if (zone !== view.self && view.scope === 'all' && (await isDenied(client, zone, access))) {
      absent.push({ zone, reason: namespace === '' ? 'limited' : 'refused' });
    }
    return [{ zone, asked, responses: found.responses }];
  };
  const zones = (await Promise.all(zonesFor(view, '').map(ask))).flat();
  const incomplete = absent.map((one) => `the result is incomplete: ${missingText(one, client)}`);
  return { zones, missing: [...incomplete, ...notes].sort() };
}

function mergedSource(client: ZoneClient, own: LeafSource, absent: MissingZone[]): LeafSource {
  const chosen = (selectors: readonly Selector[], asked: readonly number[]) =>
    asked.map((at) => withoutZone(selectors[at]!));
  return {
    ...own,
    answer: async (queries) => {
      const selectors = queries.map(({ leaf }) => leaf.matchers);
      const { zones, missing } = await askZones(client, absent, selectors, (asked) => ({
        type: 'answer',
        questions: asked.map((at) => {
          const { leaf, steps } = queries[at]!;
          return { leaf: { ...leaf, matchers: withoutZone(leaf.matchers) }, steps };
        }),
      }));
      const series = queries.map((): LeafSeries[] => []);
      let count = 0;
      let values = 0;
      for (const { zone, asked, responses } of zones) {
        for (const response of responses) {
          const at = 'series' in response ? asked[response.question] : undefined;
          if (at === undefined || !('series' in response)) continue;
          const label = keepsZone(queries[at]!.leaf.fold) ? zone : '';
          for (const one of response.series.map(receivedSeries)) {
            requireLimits(++count, (values += one.values.length));
            const labels = withLabel(one.labels, ZONE, label);
            if (fits(queries[at]!, one)) series[at]!.push({ ...one, labels });
          }
        }
      }
      return { series, missing };
    },
    find: async (selectors, fromMs, untilMs, only) => {
      const { zones, missing } = await askZones(client, absent, selectors, (asked) => ({
        type: 'find',
        selectors: chosen(selectors, asked),
        fromMs,
        untilMs,
        // Any series of a zone shows that the label has this value.
        ...(only !== undefined && { only: only === ZONE ? '' : only }),
      }));
      const found = new Map<string, Labels>();
      for (const { zone, responses } of zones) {
        for (const own of responses.flatMap((one) => ('labels' in one ? one.labels : []))) {
          const labels = withLabel(own, ZONE, zone);
          requireLimits(found.set(labelsKey(labels), labels).size, 0);
        }
      }
      return { series: [...found.values()], missing };
    },
    describe: async (selectors) => {
      const { zones, missing } = await askZones(client, absent, selectors, (asked) => ({
        type: 'describe',
        selectors: chosen(selectors, asked),
      }));
      const metrics = zones
        .flatMap(({ responses }) => responses)
        .flatMap((one) => ('metrics' in one ? one.metrics : []));
      return { metrics: [...new Map(metrics.map((one) => [one.name, one])).values()], missing };
    },
  };
}

/** Evaluates a request of Prometheus' API over the series of all zones in scope. */
export async function mergedPrometheus(
  options: ApiOptions,
  client: ZoneClient,
  arrived: ApiRequest,
  path: string,
): Promise<ApiResponse> {
  if (options.series === undefined) throw noSuchPath();
  const absent: MissingZone[] = [];
  const request = { ...arrived, body: (await arrived.readBody?.()) ?? arrived.body };
  const source = mergedSource(client, options.series, absent);
  const response = await answerPrometheus(options, request, path, client.user, source);
  // Prometheus' clients read the warnings in the body.
  const { warning: _inBody, ...headers } = zoneHeaders(client, zonesFor(client.view, ''), absent);
  return { ...response, headers: { ...response.headers, ...headers } };
}
