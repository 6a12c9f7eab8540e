// Spreads endpoints over slices so that a change of one pod rewrites one slice and no other.

import type { Endpoint, EndpointPort } from 'kubernetes-types/discovery/v1.d.ts';
import { canonicalJson, sameJson } from '../../../kinds/values/canonical-json.ts';
import type { Backend } from './endpoint.ts';
import type { Stored } from '../../../kinds/kinds.ts';

/** The most endpoints in one slice. */
export const SLICE_LIMIT = 100;

/** The changes to the slices of one Service. */
export interface Slicing {
  readonly update: readonly Stored<'EndpointSlice'>[];
  readonly create: readonly {
    readonly ports: readonly EndpointPort[];
    readonly endpoints: readonly Endpoint[];
  }[];
  readonly remove: readonly Stored<'EndpointSlice'>[];
}

const identity = ({ targetRef, addresses }: Endpoint): string =>
  `${targetRef?.uid ?? ''} ${addresses[0] ?? ''}`;

/** Assigns the endpoints that share one set of ports to slices. Existing endpoints stay in their current slice. */
function fill(
  slices: readonly Stored<'EndpointSlice'>[],
  ports: readonly EndpointPort[],
  wanted: Map<string, Endpoint>,
): Slicing {
  const retained = slices.map((slice) => ({
    slice,
    endpoints: (slice.endpoints ?? []).flatMap((known) => {
      const next = wanted.get(identity(known));
      wanted.delete(identity(known));
      return next === undefined ? [] : [sameJson(next, known) ? known : next];
    }),
  }));
  const homeless = [...wanted.values()];
  // The fullest slices are filled first, so that fewer stay half empty.
  for (const { endpoints } of [...retained].sort(
    (a, b) => b.endpoints.length - a.endpoints.length,
  )) {
    if (homeless.length === 0) break;
    endpoints.push(...homeless.splice(0, SLICE_LIMIT - endpoints.length));
  }
  const create: { ports: readonly EndpointPort[]; endpoints: Endpoint[] }[] = [];
  while (homeless.length > 0) create.push({ ports, endpoints: homeless.splice(0, SLICE_LIMIT) });
  return {
    update: retained
      .filter(
        ({ slice, endpoints }) => endpoints.length > 0 && !sameJson(endpoints, slice.endpoints),
      )
      .map(({ slice, endpoints }) => ({ ...slice, endpoints })),
    create,
    remove: retained.filter(({ endpoints }) => endpoints.length === 0).map(({ slice }) => slice),
  };
}

/**
 * The changes after which `slices` contain exactly `backends`. Pods with different numbers for named ports are in
 * separate slices. A Service without backends keeps one empty slice.
 */
export function sliceEndpoints(
  slices: readonly Stored<'EndpointSlice'>[],
  backends: readonly Backend[],
): Slicing {
  const groups = new Map<
    string,
    {
      ports: readonly EndpointPort[];
      slices: Stored<'EndpointSlice'>[];
      wanted: Map<string, Endpoint>;
    }
  >();
  const group = (ports: readonly EndpointPort[]) => {
    const key = canonicalJson(ports);
    return groups.getOrInsertComputed(key, () => ({
      ports,
      slices: [],
      wanted: new Map<string, Endpoint>(),
    }));
  };
  for (const { endpoint, ports } of backends) {
    group(ports).wanted.set(identity(endpoint), endpoint);
  }
  for (const slice of slices) group(slice.ports ?? []).slices.push(slice);
  const parts = [...groups.values()].map(({ ports, slices, wanted }) =>
    fill(slices, ports, wanted),
  );
  const all: Slicing = {
    update: parts.flatMap(({ update }) => update),
    create: parts.flatMap(({ create }) => create),
    remove: parts.flatMap(({ remove }) => remove),
  };
  if (backends.length > 0) return all;
  const empty = slices.find(({ ports, endpoints }) => {
    return (ports ?? []).length === 0 && (endpoints ?? []).length === 0;
  });
  return empty === undefined
    ? { ...all, create: [{ ports: [], endpoints: [] }] }
    : { ...all, remove: all.remove.filter((slice) => slice !== empty) };
}
