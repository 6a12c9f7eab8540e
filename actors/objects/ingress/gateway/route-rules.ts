// Reads the rules of HTTPRoutes and GRPCRoutes as HTTP routes. Pure.
//
//   rule --its backends are alike--> one route for each match
//        --some have filters, or are missing--> a route for each backend and match, with a random share of requests

import { GO_DURATION, parseDurationMs } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../objects.ts';
import { SECTION_ENTRIES, textEntries } from '../budget.ts';
import { decodeNonAscii, PATH_LIMIT, withoutEndSlashes } from '../http-routes.ts';
import type { HttpRoute, PathMatch, RequestCondition } from '../http-routes.ts';
import type { RouteSettings } from '../route-settings.ts';
import { backendOf, type FoundBackend } from './backend-references.ts';
import type {
  GatewayRoute,
  RouteFilter,
  RouteKind,
  RouteMatch,
  RouteRule,
} from './gateway-kinds.ts';
import type { ConditionReason } from './gateway-listeners.ts';
import { filterSettings, hasLineBreak, withoutEndBreak } from './route-filters.ts';

/** An HTTP route of a Gateway, before its ports and hosts are known. */
export type Rule = Omit<HttpRoute, 'port' | 'host'>;

/** Backends that are handled identically. */
interface Group {
  readonly backends: readonly FoundBackend[];
  readonly filters: readonly RouteFilter[];
  readonly weight: number;
}

export function readRules(
  { metadata, spec }: GatewayRoute,
  kind: RouteKind,
  view: Pick<ObjectView, 'get' | 'list'>,
): readonly Rule[] {
  const { namespace = '', name = '' } = metadata ?? {};
  const owner = { kind, namespace, name } as const;
  return (spec.rules ?? []).flatMap((rule) => {
    const groups = groupsOf(rule, kind, namespace, view);
    return (rule.matches ?? [{}]).flatMap((match) => {
      const { path, conditions, isUsable } = readMatch(match, kind);
      if (!isUsable) return [];
      let left = groups.reduce((sum, { weight }) => sum + weight, 0);
      return groups.map((group): Rule => {
        const isLast = group === groups.at(-1);
        const share = { type: 'share', name: '', value: `${group.weight}/${left}` } as const;
        left -= group.weight;
        return {
          owner,
          path,
          conditions: isLast ? conditions : [...conditions, { ...share, isPattern: false }],
          backends: group.backends.map(({ backend }) => backend),
          settings: settingsOf(rule, group, kind, path),
        };
      });
    });
  });
}

/**
 * The budget entries that the result of `readRules` would cost at this many hosts and ports, computed without expanding
 * the rules.
 */
export function ruleEntries(
  { metadata, spec }: GatewayRoute,
  kind: RouteKind,
  hostCount: number,
  view: Pick<ObjectView, 'get' | 'list'>,
): number {
  let entries = 0;
  for (const rule of hostCount === 0 ? [] : (spec.rules ?? [])) {
    const { matches = [{}], filters = [] } = rule;
    const groups = groupsOf(rule, kind, metadata?.namespace ?? '', view);
    const text = groups.reduce((sum, group) => sum + textEntries([filters, group]), 0);
    for (const match of matches) {
      const each = 1 + conditionsOf(match).length + textEntries(match);
      entries += groups.length * (hostCount * each + SECTION_ENTRIES) + text;
    }
  }
  return entries;
}

/** Why some rule of a route cannot be served as it is written. */
export function unsupportedIn(
  { spec }: GatewayRoute,
  kind: RouteKind,
): ConditionReason | undefined {
  for (const { matches = [], filters = [], backendRefs = [] } of spec.rules ?? []) {
    if (matches.some((match) => !readMatch(match, kind).isUsable)) {
      const message = `a match has an empty value, a line break or NUL, or a path with spaces or more than ${PATH_LIMIT} characters`;
      return { reason: 'UnsupportedValue', message };
    }
    const all = [...filters, ...backendRefs.flatMap((ref) => ref.filters ?? [])];
    const { problem } = filterSettings(all, { type: 'prefix', path: '/' });
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function readMatch(
  match: RouteMatch,
  kind: RouteKind,
): Required<Pick<HttpRoute, 'path' | 'conditions'>> & { readonly isUsable: boolean } {
  const path = kind === 'GRPCRoute' ? callPath(match) : pathOf(match);
  const conditions = conditionsOf(match);
  const isPath =
    path.path.length <= PATH_LIMIT && (path.type === 'regex' || /^\/\S*$/.test(path.path));
  const isFilled = conditions.every(({ value }) => value !== '');
  return { path, conditions, isUsable: isPath && isFilled && !hasLineBreak([path, conditions]) };
}

/** The share of requests for a missing backend gets an error response; all other requests reach their Service. */
function groupsOf(
  { backendRefs = [] }: RouteRule,
  kind: RouteKind,
  namespace: string,
  view: Pick<ObjectView, 'get' | 'list'>,
): readonly Group[] {
  const groups = backendRefs.map((ref): Group => {
    const found = backendOf(ref, kind, namespace, view);
    const backends = 'backend' in found ? [found] : [];
    return { backends, filters: ref.filters ?? [], weight: ref.weight ?? 1 };
  });
  const wanted = groups.filter(({ weight }) => weight > 0);
  const isMixed = wanted.some(
    ({ backends: [first], filters }) =>
      first === undefined ||
      filters.length > 0 ||
      first.isHttp2 !== wanted[0]!.backends[0]?.isHttp2,
  );
  if (isMixed) return wanted;
  return [{ backends: wanted.flatMap(({ backends }) => backends), filters: [], weight: 1 }];
}

function settingsOf(
  { filters = [], timeouts }: RouteRule,
  group: Group,
  kind: RouteKind,
  path: PathMatch,
): RouteSettings {
  const { settings, problem } = filterSettings([...filters, ...group.filters], path);
  const isHttp2 = kind === 'GRPCRoute' || group.backends.some((one) => one.isHttp2);
  // A rule without backends returns an error, unless it generates the response itself.
  const isLost = problem !== undefined || group.backends.length === 0;
  if (isLost && settings.redirect === undefined) return { answer: 500 };
  return {
    ...timeoutOf(timeouts),
    ...(isHttp2 && { protocol: 'h2c' }),
    ...settings,
  };
}

function pathOf({ path }: RouteMatch): PathMatch {
  const { type = 'PathPrefix', value: written = '/' } = path ?? {};
  const value = decodeNonAscii(written);
  if (type === 'Exact') return { type: 'exact', path: value };
  if (type === 'RegularExpression') return { type: 'regex', path: withoutEndBreak(value) };
  return { type: 'prefix', path: withoutEndSlashes(value) || '/' };
}

/** A gRPC call has the path /SERVICE/METHOD. */
function callPath({ method }: RouteMatch): PathMatch {
  if (typeof method !== 'object') return { type: 'prefix', path: '/' };
  const { type = 'Exact', service, method: name } = method;
  if (type !== 'Exact' || service === undefined) {
    return { type: 'regex', path: `/${service ?? '[^/]+'}/${name ?? '[^/]+'}$` };
  }
  return name === undefined
    ? { type: 'prefix', path: `/${service}` }
    : { type: 'exact', path: `/${service}/${name}` };
}

const conditionsOf = ({
  method,
  headers = [],
  queryParams = [],
}: RouteMatch): readonly RequestCondition[] => [
  ...(typeof method === 'string'
    ? [{ type: 'method', name: '', value: method, isPattern: false } as const]
    : []),
  ...headers.map(({ type, name, value }) => ({
    type: 'header' as const,
    name: name.toLowerCase(),
    value: withoutEndBreak(value),
    isPattern: type === 'RegularExpression',
  })),
  ...queryParams.map(({ type, name, value }) => ({
    type: 'query' as const,
    name,
    value: withoutEndBreak(value),
    isPattern: type === 'RegularExpression',
  })),
];

/** Parses durations such as `1m30s`; zero means no timeout. */
const secondsOf = (text = ''): number => (parseDurationMs(text, GO_DURATION) ?? 0) / 1_000;

/** Both timeouts cover the whole response, so the shorter one decides. */
function timeoutOf(timeouts: RouteRule['timeouts']): RouteSettings {
  const set = [timeouts?.backendRequest, timeouts?.request].map(secondsOf).filter((one) => one > 0);
  const seconds = Math.min(...set);
  return set.length > 0 ? { answerSeconds: seconds, totalSeconds: seconds } : {};
}
