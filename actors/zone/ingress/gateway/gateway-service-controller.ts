// Gives each Gateway a dedicated address if the zone has an address pool, through a Service that routes to the proxies.
//
//   Gateway --Service of type LoadBalancer--> pool address --> node port of each serving machine --> its proxy

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.d.ts';
import type { Store, StoreView } from '../../../../consensus/index.ts';
import { asSkeinError, randomUuid } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import {
  GATEWAY_LABEL,
  serviceNameOf,
  serviceOf,
} from '../../../objects/ingress/gateway/gateway-address.ts';
import {
  GATEWAY_GROUP,
  GATEWAY_KINDS,
  listGateway,
  type Gateway,
} from '../../../objects/ingress/gateway/gateway-kinds.ts';
import { isOurs, isProtocolServed } from '../../../objects/ingress/gateway/gateway-listeners.ts';
import { servingAddressesOf } from '../../../objects/ingress/ingress-readiness.ts';
import { familyOf } from '../../../objects/routing/range-rules.ts';
import { networkOf, networkRecord } from '../../../objects/routing/zone-network.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import { allocateAddresses, releaseAddresses } from '../../../objects/routing/service-addresses.ts';
import { SERVICE_LABEL } from '../../../objects/routing/service-slices.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';

const NAME = 'gateway-services';
/** Lists the labels and annotations that were copied from the Gateway, so that they are removed when it drops them. */
const GIVEN = 'skein.dev/from-gateway';
const MANAGED_BY = 'endpointslice.kubernetes.io/managed-by';
/**
 * The retry interval for a failed allocation, because no event reports that other Services have released ports or
 * addresses.
 */
const RETRY_MS = 600_000;

const keyOf = ({ metadata }: Gateway): string => workKey(metadata?.namespace, metadata?.name);
const allKeys = (view: ObjectView): readonly string[] => listGateway(view, 'Gateway').map(keyOf);

/** Undefined if the Gateway shares the machines' ports. */
function wantedServiceName(
  gateway: Gateway,
  view: ObjectView,
  records: StoreView,
): string | undefined {
  const isWanted =
    isOurs(gateway, view) &&
    gateway.spec.listeners.some(isProtocolServed) &&
    networkOf(records).pool.length > 0;
  return isWanted ? serviceNameOf(gateway) : undefined;
}

/** Whether this controller has yet to create the Gateway's Service. */
export function awaitsService(gateway: Gateway, view: ObjectView, records: StoreView): boolean {
  const name = wantedServiceName(gateway, view, records);
  return (
    name !== undefined && view.get('Service', gateway.metadata?.namespace ?? '', name) === undefined
  );
}

/** The desired Service, without its allocated addresses and ports. */
function wantedService(gateway: Gateway, name: string): Service {
  const { labels = {}, annotations = {} } = gateway.spec.infrastructure ?? {};
  const given = [Object.keys(labels), Object.keys(annotations)];
  const { metadata, spec } = gateway;
  const ports = [...new Set(spec.listeners.filter(isProtocolServed).map(({ port }) => port))];
  const asked = spec.addresses?.find(({ type = 'IPAddress' }) => type === 'IPAddress')?.value;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name,
      namespace: metadata?.namespace ?? '',
      labels: { ...labels, [GATEWAY_LABEL]: metadata?.name ?? '' },
      ...(given.some(({ length }) => length > 0) && {
        annotations: { ...annotations, [GIVEN]: given.map((keys) => keys.join()).join(' ') },
      }),
      ownerReferences: [
        {
          apiVersion: `${GATEWAY_GROUP}/v1`,
          kind: 'Gateway',
          name: metadata?.name ?? '',
          uid: metadata?.uid ?? '',
          controller: true,
          blockOwnerDeletion: true,
        },
      ],
    },
    spec: {
      type: 'LoadBalancer',
      // Pods see the client's address, and a machine that does not serve the Gateway is not given its address.
      externalTrafficPolicy: 'Local',
      ports: ports.map((port) => ({ name: `port-${port}`, port, protocol: 'TCP' })),
      ...(asked !== undefined && { loadBalancerIP: asked }),
    },
  };
}

/** The write of the Service, with addresses and ports allocated to it. */
function written(
  wanted: Service,
  old: Stored<'Service'> | undefined,
  view: ObjectView,
  records: StoreView,
  { nowMs, random }: Moment,
): Plan {
  const uid = old?.metadata.uid ?? randomUuid(random);
  const seed = workKey(wanted.metadata?.namespace, wanted.metadata?.name);
  const isAlive = (other: string): boolean => view.getByUid('Service', other) !== undefined;
  const context = { view: records, isAlive, uid, seed };
  const made = prepareCreate('Service', wanted, { nowMs, uid });
  if (!made.ok) throw new Error(`the Service of a Gateway is not valid: ${made.message}`);
  const existingNodePort = (port: number): number | undefined =>
    old?.spec?.ports?.find((one) => one.port === port)?.nodePort;
  const { clusterIP, clusterIPs, ipFamilies, ipFamilyPolicy, healthCheckNodePort } =
    old?.spec ?? {};
  const { spec, allocation } = allocateAddresses(
    {
      ...made.object.spec,
      ...(clusterIP !== undefined && { clusterIP }),
      ...(clusterIPs !== undefined && { clusterIPs }),
      ...(ipFamilies !== undefined && { ipFamilies }),
      ...(ipFamilyPolicy !== undefined && { ipFamilyPolicy }),
      ...(healthCheckNodePort !== undefined && { healthCheckNodePort }),
      ports: (made.object.spec?.ports ?? []).map((one) => {
        const nodePort = existingNodePort(one.port);
        return nodePort === undefined ? one : { ...one, nodePort };
      }),
    },
    context,
  );
  const freed = releaseAddresses(old?.spec, spec, context);
  const { metadata } = old === undefined ? made.object : withoutGiven(old);
  const annotations = { ...metadata?.annotations, ...wanted.metadata?.annotations };
  const object = {
    ...(old ?? made.object),
    metadata: {
      ...metadata,
      ...wanted.metadata,
      labels: { ...metadata?.labels, ...wanted.metadata?.labels },
      annotations,
      uid,
    },
    spec,
  };
  return {
    writes: [{ type: old === undefined ? 'create' : 'update', kind: 'Service', object }],
    also: {
      compare: [...allocation.compare, ...freed.compare],
      success: [...allocation.success, ...freed.success],
    },
  };
}

/** The Service without the labels and annotations that were copied from its Gateway. */
function withoutGiven({ metadata, ...service }: Stored<'Service'>): Stored<'Service'> {
  const { labels = {}, annotations = {} } = metadata;
  const [ofLabels = '', ofAnnotations = ''] = (annotations[GIVEN] ?? '').split(' ');
  const without = (all: Readonly<Record<string, string>>, names: string) =>
    Object.fromEntries(Object.entries(all).filter(([key]) => !names.split(',').includes(key)));
  return {
    ...service,
    metadata: {
      ...metadata,
      labels: without(labels, ofLabels),
      annotations: without(annotations, `${ofAnnotations},${GIVEN}`),
    },
  };
}

/**
 * Whether the Service still matches the Gateway. Labels and annotations of other writers stay: webhooks and tools would
 * add them again after each write.
 */
function isAsWanted(own: Stored<'Service'>, wanted: Service): boolean {
  const hasAll = (name: 'labels' | 'annotations'): boolean =>
    Object.entries(wanted.metadata?.[name] ?? {}).every(
      ([key, value]) => own.metadata[name]?.[key] === value,
    );
  const givenTo = ({ metadata }: Readonly<Service>) => metadata?.annotations?.[GIVEN];
  return (
    givenTo(own) === givenTo(wanted) &&
    hasAll('labels') &&
    hasAll('annotations') &&
    sameValue(comparable(own), comparable(wanted))
  );
}

const comparable = ({ spec }: Readonly<Service>): unknown => [
  spec?.type,
  spec?.externalTrafficPolicy,
  spec?.loadBalancerIP ?? null,
  spec?.ports?.map(({ name, port }) => [name, port]),
];

/**
 * Writes EndpointSlices, one per IP family, that list the machines whose proxies are serving. Addresses that a cloud
 * maps to a machine by NAT are left out, since the machine does not listen on them.
 */
function sliceWrites(
  service: Stored<'Service'>,
  view: ObjectView,
  { nowMs, random }: Moment,
): readonly ObjectWrite[] {
  const { namespace, name, uid } = service.metadata;
  const addresses = view
    .list('Node')
    .filter((node) => servingAddressesOf(node).length > 0)
    .flatMap(({ metadata, status }) =>
      (status?.addresses ?? [])
        .filter(({ type }) => type === 'InternalIP')
        .map(({ address }) => ({ address, nodeName: metadata.name })),
    );
  return (service.spec?.ipFamilies ?? []).flatMap((family): readonly ObjectWrite[] => {
    const wanted = {
      addressType: family,
      endpoints: addresses
        .filter(({ address }) => familyOf(address) === family)
        .map(({ address, nodeName }) => ({
          addresses: [address],
          nodeName,
          conditions: { ready: true, serving: true, terminating: false },
        })),
      ports: (service.spec?.ports ?? []).map(({ name: port = '', nodePort = 0 }) => ({
        name: port,
        port: nodePort,
        protocol: 'TCP',
      })),
    };
    const own = `${name}-${family.toLowerCase()}`;
    const old = view.get('EndpointSlice', namespace, own);
    if (old !== undefined) {
      const { addressType, endpoints, ports } = old;
      if (sameValue({ addressType, endpoints, ports }, wanted)) return [];
      return [{ type: 'update', kind: 'EndpointSlice', object: { ...old, ...wanted } }];
    }
    const owner = { apiVersion: 'v1', kind: 'Service', name, uid, controller: true };
    const given: EndpointSlice = {
      metadata: {
        name: own,
        namespace,
        labels: { [SERVICE_LABEL]: name, [MANAGED_BY]: 'gateway.skein.dev' },
        ownerReferences: [owner],
      },
      ...wanted,
    };
    const made = prepareCreate('EndpointSlice', given, { nowMs, uid: randomUuid(random) });
    if (!made.ok) throw new Error(`an EndpointSlice of a Gateway is not valid: ${made.message}`);
    return [{ type: 'create', kind: 'EndpointSlice', object: made.object }];
  });
}

function reconcile(view: ObjectView, records: StoreView, key: string, moment: Moment): Plan {
  const { namespace, name } = parseWorkKey(key);
  const gateway = view.get(GATEWAY_KINDS.Gateway, namespace, name) as unknown as
    | Gateway
    | undefined;
  // The objects that the Gateway owns are deleted with it.
  if (gateway === undefined || gateway.metadata?.deletionTimestamp !== undefined) return NO_PLAN;
  const own = serviceOf(gateway, view);
  const serviceName = wantedServiceName(gateway, view, records);
  if (serviceName === undefined) {
    if (own === undefined) return NO_PLAN;
    const freed = releaseAddresses(own.spec, undefined, {
      view: records,
      uid: own.metadata.uid,
    });
    return { writes: [{ type: 'delete', kind: 'Service', object: own }], also: freed };
  }
  // The Service has another owner, so the Gateway shares the machines' ports.
  if (own === undefined && view.get('Service', namespace, serviceName) !== undefined)
    return NO_PLAN;
  const wanted = wantedService(gateway, serviceName);
  if (own !== undefined && isAsWanted(own, wanted)) {
    return { writes: sliceWrites(own, view, moment) };
  }
  try {
    return written(wanted, own, view, records, moment);
  } catch (error) {
    // If no port or address is available, the other Gateways must still be reconciled.
    const { message } = asSkeinError(error);
    const kind = GATEWAY_KINDS.Gateway;
    return {
      writes: [],
      notes: [{ kind, about: gateway, type: 'Warning', reason: 'ServiceNotWritten', message }],
      requeueAfterMs: RETRY_MS,
    };
  }
}

export const gatewayServiceController = (store: Pick<Store, 'view' | 'watch'>): Controller => ({
  name: NAME,
  writes: { Service: ['create', 'update', 'delete'], EndpointSlice: ['create', 'update'] },
  awaits: [GATEWAY_KINDS.Gateway],
  kinds: [GATEWAY_KINDS.Gateway, GATEWAY_KINDS.GatewayClass, 'Service', 'Node'],
  keysOf: ({ kind, key, object, previous }, view) => {
    if (kind === GATEWAY_KINDS.Gateway) return [workKey(key.namespace, key.name)];
    if (kind === 'Service') {
      const owner = (object ?? previous)?.metadata.labels?.[GATEWAY_LABEL];
      return owner === undefined ? [] : [workKey(key.namespace, owner)];
    }
    const [next, old] = [object, previous].map((node) =>
      servingAddressesOf(node as Stored<'Node'>),
    );
    return kind === 'Node' && sameValue(next, old) ? [] : allKeys(view);
  },
  watchRecords: (view, concerned) => {
    const changed = (): void => concerned(allKeys(view));
    return networkRecord.watch(store, changed);
  },
  allKeys,
  reconcile: (view, key, moment) => reconcile(view, store.view, key, moment),
});
