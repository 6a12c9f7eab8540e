// Finds what every machine needs besides the common objects, for the settings of its zone. Pure.

import type { StoreView } from '../../consensus/index.ts';
import { isObject } from '../../runtime/index.ts';
import { isCustom, type KindId, type Stored } from '../kinds/kinds.ts';
import { controllerOf } from '../kinds/meta/meta.ts';
import { selectorOfLabels } from '../kinds/values/label-selectors.ts';
import type { PodSelection } from '../node/routing/policies/traffic-policy.ts';
import { imageSettings } from '../objects/images/image-settings.ts';
import { readClaimRecords } from '../objects/ingress/claims.ts';
import { readIngressConfig } from '../objects/ingress/nginx/zone-config.ts';
import { httpRoutes } from '../objects/ingress/route-table.ts';
import type { ObjectView } from '../objects/objects.ts';
import { isWithin } from '../objects/routing/foreign-addresses.ts';
import { slicesOfService } from '../objects/routing/service-slices.ts';
import { FRONT_PROXY } from '../objects/routing/services/front-proxy.ts';
import { networkOf } from '../objects/routing/zone-network.ts';
import { storeKey, storePrefix } from '../objects/store/object-keys.ts';

export interface PartialReplicaSource {
  /** The keys as they are stored, with Secrets still encrypted. */
  readonly records: StoreView;
  readonly view: ObjectView;
}

/** What every machine needs. */
export interface ZoneNeeds {
  readonly keys: ReadonlySet<string>;
  /** The key prefixes of the parameters of admission policies. */
  readonly prefixes: readonly string[];
  /** The Services behind the ingress proxy, as NAMESPACE/NAME. */
  readonly backends: ReadonlySet<string>;
  /** The pods of those Services, by namespace. */
  readonly selections: ReadonlyMap<string, readonly PodSelection[]>;
  /** The uids and addresses in hand-written EndpointSlices, which may be those of pods. */
  readonly endpoints: ReadonlySet<string>;
}

export const keyOf = (kind: KindId, namespace: string, name: string): string =>
  storeKey({ kind, namespace, name });

export function zoneNeeds({ records, view }: PartialReplicaSource): ZoneNeeds {
  const keys = new Set([keyOf('Secret', FRONT_PROXY.namespace, FRONT_PROXY.name)]);
  const { credentials, mirrorSecret } = imageSettings(records);
  for (const path of [credentials, mirrorSecret]) if (path) keys.add(storePrefix('Secret') + path);
  // The route table needs exactly what it reads. A key is recorded even if the object does not exist, so that its
  // creation, such as that of a certificate, reaches the light peers.
  const get: ObjectView['get'] = (kind, namespace, name) => {
    keys.add(keyOf(kind, namespace, name));
    return view.get(kind, namespace, name);
  };
  const claims = readClaimRecords(records);
  const config = readIngressConfig(records);
  const { hosts, fallback, streams } = httpRoutes({ ...view, get }, undefined, claims, config);
  const backends = new Set<string>();
  visit([hosts, fallback, streams], ({ namespace, service }) => {
    if (typeof namespace === 'string' && typeof service === 'string')
      backends.add(`${namespace}/${service}`);
  });
  const parameters = parameterKinds(view);
  // Objects of a custom kind cannot be read without their definition.
  for (const kind of parameters.filter(isCustom))
    keys.add(keyOf('CustomResourceDefinition', '', kind));
  const prefixes = parameters.map((kind) => storePrefix(kind));
  return { keys, prefixes, backends, ...podsBehindServices({ records, view }, backends) };
}

function parameterKinds(view: ObjectView): readonly KindId[] {
  const policies = [
    ...view.list('ValidatingAdmissionPolicy'),
    ...view.list('MutatingAdmissionPolicy'),
  ];
  const kinds = policies.flatMap(({ spec }) => {
    const { apiVersion = '', kind = '' } = spec?.paramKind ?? {};
    return view.kinds().ofReference(apiVersion, kind) ?? [];
  });
  return [...new Set(kinds)];
}

function podsBehindServices(
  { records, view }: PartialReplicaSource,
  backends: ReadonlySet<string>,
): Pick<ZoneNeeds, 'endpoints' | 'selections'> {
  const selections = new Map<string, PodSelection[]>();
  const endpoints = new Set<string>();
  const { pods } = networkOf(records);
  const services = [...backends].flatMap((path) => {
    const [namespace = '', name = ''] = path.split('/');
    return view.get('Service', namespace, name) ?? [];
  });
  for (const service of [...services, ...view.servicesMarked('selectorless')]) {
    const { namespace, name } = service.metadata;
    // An empty selector would match every pod of the namespace.
    if (hasSelector(service)) {
      const selection = {
        namespace,
        namespaces: [],
        pods: selectorOfLabels(service.spec!.selector) ?? [],
      };
      selections.set(namespace, [...(selections.get(namespace) ?? []), selection]);
    }
    for (const slice of slicesOfService(view, namespace, name).filter(isHandWritten)) {
      for (const { addresses, targetRef } of slice.endpoints) {
        if (targetRef?.uid !== undefined) endpoints.add(targetRef.uid);
        // An address outside the pod range belongs to no pod. Recording it would make `mayHold` pass every write of
        // every pod.
        else for (const one of addresses) if (isWithin(pods, one)) endpoints.add(one);
      }
    }
  }
  return { selections, endpoints };
}

const hasSelector = ({ spec }: Stored<'Service'>): boolean =>
  Object.keys(spec?.selector ?? {}).length > 0;

/** The zone's own controller makes a Service the owner of its EndpointSlices. */
export const isHandWritten = (slice: Stored<'EndpointSlice'>): boolean =>
  controllerOf(slice)?.kind !== 'Service';

/** Calls `visitor` for every object inside a value. */
export function visit(
  value: unknown,
  visitor: (object: Readonly<Record<string, unknown>>) => void,
): void {
  if (isObject(value)) visitor(value);
  if (typeof value !== 'object' || value === null) return;
  for (const inner of Object.values(value)) visit(inner, visitor);
}
