// The Gateway controller: bootstraps the GatewayClass `skein`, maintains the status of Gateways, classes and routes,
// and records claims.

import { absentKey, type StoreView } from '../../../../consensus/index.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { KindId, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import {
  GATEWAY_CONTROLLER,
  GATEWAY_GROUP,
  GATEWAY_KINDS,
  listGateway,
  ROUTE_KINDS,
  type Gateway,
  type GatewayClass,
  type GatewayRoute,
} from '../../../objects/ingress/gateway/gateway-kinds.ts';
import { parentKey } from '../../../objects/ingress/gateway/route-parents.ts';
import { unsupportedIn } from '../../../objects/ingress/gateway/route-rules.ts';
import {
  servingAddressesOf,
  closedNodes,
  closedPorts,
  portsOfOthers,
} from '../../../objects/ingress/ingress-readiness.ts';
import { changesRoutes } from '../../../objects/ingress/route-watch.ts';
import type { ClaimStore, RouteWatch, ZoneRoutes } from '../../../objects/ingress/route-watch.ts';
import type { PortWatch } from '../../../objects/routing/port-watch.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import { NO_PLAN } from '../../duties/controller.ts';
import type { Controller, Moment, Note, Plan } from '../../duties/controller.ts';
import { noteWrites } from '../../duties/event-notes.ts';
import { GATEWAY_DUTY, planClaims } from '../claim-recording.ts';
import { withRouteTable } from '../table-keys.ts';
import { networkRecord } from '../../../objects/routing/zone-network.ts';
import { awaitsService } from './gateway-service-controller.ts';
import { classStatus, gatewayStatus, routeStatus } from './gateway-status.ts';
import { NO_REMOTE_ADDRESSES } from '../../../objects/global-dns/public-addresses.ts';
import type { RemoteAddresses } from '../../../objects/global-dns/public-addresses.ts';

/** This key exists once the class has been created, even if the class is deleted later. */
const BOOTSTRAPPED_KEY = '/skein/gateway-class/founded';
const CLASS = 'skein';
const BOOTSTRAP = 'found';

export const gatewayClassBootstrap = { duty: GATEWAY_DUTY, key: BOOTSTRAPPED_KEY };

const KINDS = ['GatewayClass', 'Gateway', ...ROUTE_KINDS] as const;

type Kind = (typeof KINDS)[number];

const keysOfKind = (view: ObjectView, kind: Kind): readonly string[] =>
  listGateway(view, kind).map(
    ({ metadata }) => `${kind}/${metadata?.namespace ?? ''}/${metadata?.name}`,
  );

const allKeys = (view: ObjectView): readonly string[] => [
  BOOTSTRAP,
  ...KINDS.flatMap((kind) => keysOfKind(view, kind)),
];

/** The parts of a Node on which the status of Gateways depends. */
const servingStateOf = (node: Stored<'Node'> | undefined): unknown => {
  const nodes = node === undefined ? [] : [node];
  return [servingAddressesOf(node), closedNodes(nodes), closedPorts(nodes)];
};

function keysOf(change: ObjectChange, view: ObjectView): readonly string[] {
  const { kind, key, object, previous } = change;
  if (kind === 'CustomResourceDefinition') return allKeys(view);
  const own = KINDS.find((one) => GATEWAY_KINDS[one] === kind);
  if (own !== undefined) {
    const ownKey = `${own}/${key.namespace}/${key.name}`;
    if (!changesRoutes(change)) return [ownKey];
    // A change of one route affects other routes only through the problems in the route table.
    if (own.endsWith('Route')) return [ownKey, ...keysOfKind(view, 'Gateway')];
  }
  if (kind === 'Node') {
    const [next, old] = [object, previous].map((one) => servingStateOf(one as Stored<'Node'>));
    if (sameValue(next, old)) return [];
  }
  return listGateway(view, 'Gateway').length === 0 && kind !== GATEWAY_KINDS.GatewayClass
    ? []
    : allKeys(view);
}

function planBootstrap(
  view: ObjectView,
  records: Pick<StoreView, 'get'>,
  { nowMs, random }: Moment,
): Plan {
  const kind = GATEWAY_KINDS.GatewayClass;
  if (records.get(BOOTSTRAPPED_KEY) !== undefined || view.kinds().stored(kind) === undefined)
    return NO_PLAN;
  const also = {
    compare: [absentKey(BOOTSTRAPPED_KEY)],
    success: [{ type: 'put', key: BOOTSTRAPPED_KEY, value: CLASS }],
  } as const;
  if (view.get(kind, '', CLASS) !== undefined) return { writes: [], also };
  const object = {
    apiVersion: `${GATEWAY_GROUP}/v1`,
    kind: 'GatewayClass',
    metadata: {
      name: CLASS,
      uid: randomUuid(random),
      creationTimestamp: timestamp(nowMs),
      generation: 1,
    },
    spec: { controllerName: GATEWAY_CONTROLLER },
  };
  return { writes: [{ type: 'create', kind, object }], also };
}

function statusOf(
  { view, records }: { readonly view: ObjectView; readonly records: StoreView },
  kind: Kind,
  object: KubernetesObject,
  now: string,
  ports: PortWatch,
  table: ZoneRoutes,
  remote: RemoteAddresses,
): object | undefined {
  if (kind === 'GatewayClass') {
    const one = object as GatewayClass;
    return one.spec.controllerName === GATEWAY_CONTROLLER ? classStatus(one, now) : undefined;
  }
  if (kind === 'Gateway') {
    const ofOthers = portsOfOthers(view.list('Node'), ports.table());
    return gatewayStatus(
      object as Gateway,
      view,
      table,
      now,
      ofOthers,
      remote.of(GATEWAY_KINDS.Gateway, object),
      awaitsService(object as Gateway, view, records),
    );
  }
  const route = object as GatewayRoute;
  const status = routeStatus(route, kind, view, table, now);
  return status.parents.length === 0 && route.status === undefined ? undefined : status;
}

function notesOf(kind: Kind, about: KubernetesObject, table: ZoneRoutes): readonly Note[] {
  if (kind === 'GatewayClass') return [];
  const { namespace = '', name = '' } = about.metadata ?? {};
  const route = about as GatewayRoute;
  const isOurs = route.spec.parentRefs?.some((one) => table.gateways.has(parentKey(one, route)));
  const unsupported = kind !== 'Gateway' && isOurs ? unsupportedIn(route, kind) : undefined;
  return [
    ...(unsupported ? [unsupported] : []),
    ...table.problemsOf({ kind, namespace, name }),
  ].map(({ reason, message }) => ({
    kind: GATEWAY_KINDS[kind],
    about,
    type: 'Warning',
    reason,
    message,
  }));
}

export function gatewayController(
  store: ClaimStore,
  ports: PortWatch,
  routes: RouteWatch,
  remote: RemoteAddresses = NO_REMOTE_ADDRESSES,
): Controller {
  const reconcile: Controller['reconcile'] = (view, key, moment) => {
    if (key === BOOTSTRAP) return planBootstrap(view, store.view, moment);
    const [name, namespace, own] = key.split('/') as [Kind, string, string];
    const kind: KindId = GATEWAY_KINDS[name];
    const object = view.get(kind, namespace, own);
    const table = routes.table();
    const status =
      object &&
      statusOf(
        { view, records: store.view },
        name,
        object,
        timestamp(moment.nowMs),
        ports,
        table,
        remote,
      );
    if (object === undefined || status === undefined) return NO_PLAN;
    // Keys are reconciled often, so a problem that has an Event is not counted again.
    const notes = notesOf(name, object, table).filter(
      (note) => noteWrites(view, [note], GATEWAY_DUTY, moment)[0]?.type === 'create',
    );
    if (sameValue(status, (object as { status?: object }).status)) return { writes: [], notes };
    const updated = { ...object, status } as KubernetesObject;
    return { writes: [{ type: 'update', kind, object: updated }], notes };
  };
  const controller: Controller = {
    name: GATEWAY_DUTY,
    writes: { custom: ['create', 'update-status'] },
    kinds: [
      ...Object.values(GATEWAY_KINDS),
      'CustomResourceDefinition',
      'Service',
      'Secret',
      'Namespace',
      'Node',
    ],
    keysOf,
    watchRecords: (view, concerned) => {
      const stops = [
        ports.watch(() => concerned(allKeys(view))),
        remote.watch(() => concerned(keysOfKind(view, 'Gateway'))),
        networkRecord.watch(store, () => concerned(keysOfKind(view, 'Gateway'))),
      ];
      return () => stops.forEach((stop) => stop());
    },
    allKeys,
    reconcile,
  };
  return withRouteTable(
    controller,
    routes,
    ({ kind, namespace, name }) => (kind === 'Ingress' ? [] : [`${kind}/${namespace}/${name}`]),
    () => planClaims(routes.table(), store.view),
  );
}
