// Parses the options of a pod's log request: the container, the start, and how much.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { LogOptions, PodTarget } from '../../objects/containers/pod-streams.ts';
import { flag, wholeNumber } from '../request/parameters.ts';
import { badRequest } from '../status.ts';

/** The longest time in RFC 3339 that is parsed. */
const TIME_LENGTH_LIMIT = 64;

/** The node and the uid of a bound pod. Throws 400 for a pod without a node. */
export function podTarget(pod: Readonly<Pod>): PodTarget {
  const node = pod.spec?.nodeName ?? '';
  const name = pod.metadata?.name ?? '';
  if (node === '') throw badRequest(`pod ${name} does not have a host assigned`);
  return { node, uid: pod.metadata?.uid ?? '' };
}

/** The requested container, else the pod's default container by annotation, else its only container. Throws 400. */
export function containerName(pod: Readonly<Pod>, asked: string): string {
  const { spec, metadata } = pod;
  const containers = (spec?.containers ?? []).map(({ name }) => name);
  const others = [...(spec?.initContainers ?? []), ...(spec?.ephemeralContainers ?? [])];
  const name = metadata?.name ?? '';
  if (asked !== '') {
    if (containers.includes(asked) || others.some((other) => other.name === asked)) return asked;
    throw badRequest(`container ${asked} is not valid for pod ${name}`);
  }
  const usual = metadata?.annotations?.['kubectl.kubernetes.io/default-container'];
  if (usual !== undefined && containers.includes(usual)) return usual;
  if (containers.length === 1) return containers[0]!;
  throw badRequest(
    `a container name must be specified for pod ${name}, choose one of: [${containers.join(' ')}]`,
  );
}

/** Why a container has no log yet, in the wording by which clients know that they should retry. */
export function whyWaiting({ metadata, status }: Readonly<Pod>, container: string) {
  const found = [
    ...(status?.containerStatuses ?? []),
    ...(status?.initContainerStatuses ?? []),
    ...(status?.ephemeralContainerStatuses ?? []),
  ].find(({ name }) => name === container);
  const waiting = found?.state?.waiting;
  if (waiting === undefined || found?.lastState?.terminated !== undefined) return undefined;
  const reason = waiting.reason ?? 'ContainerCreating';
  return `container "${container}" in pod "${metadata?.name}" is waiting to start: ${reason}`;
}

/** The start time of the requested log, in milliseconds since the Unix epoch; never negative. */
function since(query: URLSearchParams, nowMs: number): number | undefined {
  const seconds = wholeNumber(query, 'sinceSeconds');
  const time = query.get('sinceTime') ?? '';
  if (seconds !== undefined && time !== '') {
    throw badRequest('at most one of sinceTime and sinceSeconds may be specified');
  }
  if (seconds !== undefined) return Math.max(0, nowMs - seconds * 1_000);
  if (time === '') return undefined;
  const at = time.length <= TIME_LENGTH_LIMIT ? Date.parse(time) : Number.NaN;
  if (Number.isNaN(at)) {
    throw badRequest(
      `invalid sinceTime ${JSON.stringify(time.slice(0, TIME_LENGTH_LIMIT))}: RFC 3339 is needed`,
    );
  }
  return Math.max(0, at);
}

/** Parses the log's options from the query. */
export function logOptions(pod: Readonly<Pod>, query: URLSearchParams, nowMs: number): LogOptions {
  const tailLines = wholeNumber(query, 'tailLines');
  const limitBytes = wholeNumber(query, 'limitBytes');
  if (limitBytes === 0) throw badRequest('invalid value "0" of limitBytes: it must be 1 or more');
  const sinceMs = since(query, nowMs);
  return {
    container: containerName(pod, query.get('container') ?? ''),
    follow: flag(query, 'follow'),
    previous: flag(query, 'previous'),
    timestamps: flag(query, 'timestamps'),
    ...(tailLines === undefined ? {} : { tailLines }),
    ...(limitBytes === undefined ? {} : { limitBytes }),
    ...(sinceMs === undefined ? {} : { sinceMs }),
  };
}
