// The controller that founds the GatewayClass `skein`, and keeps the status of Gateways, classes and routes.

import type { StoreView } from '../../../../consensus/index.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { KindId, KubernetesObject } from '../../../kinds/kinds.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import {
  GATEWAY_CONTROLLER,
  GATEWAY_GROUP,
  GATEWAY_KINDS,
  listGateway,
  ROUTE_KINDS,
} from '../../../objects/ingress/gateway/gateway-kinds.ts';
import type {
  Gateway,
  GatewayClass,
  GatewayRoute,
} from '../../../objects/ingress/gateway/gateway-kinds.ts';
import { isOurs } from '../../../objects/ingress/gateway/gateway-listeners.ts';
import {
  answersAt,
  closedNodes,
  closedPorts,
  portsOfOthers,
} from '../../../objects/ingress/ingress-standing.ts';
import type { PortWatch } from '../../../objects/network/port-watch.ts';
import type { ObjectChange, ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { NO_PLAN } from '../../duties/controller.ts';
import type { Controller, Moment, Plan } from '../../duties/controller.ts';
import { classStatus, gatewayStatus, routeStatus } from './gateway-status.ts';

const NAME = 'gateway';
/** This key exists since the class was made, even if it was deleted later. */
const FOUNDED = '/skein/gateway-class/founded';
const CLASS = 'skein';
const FOUND = 'found';

export const gatewayClassFounding = { duty: NAME, key: FOUNDED };

const KINDS = ['GatewayClass', 'Gateway', ...ROUTE_KINDS] as const;

/** Few have Gateways, and those have few. So whatever changes, all are looked at. */
const allKeys = (view: ObjectView): readonly string[] => [
  FOUND,
  ...KINDS.flatMap((kind) =>
    listGateway(view, kind).map(
      ({ metadata }) => `${kind}/${metadata?.namespace ?? ''}/${metadata?.name}`,
    ),
  ),
];

/** What the status of Gateways says of a Node. */
const standingIn = (node: Stored<'Node'> | undefined): unknown => {
  const nodes = node === undefined ? [] : [node];
  return [answersAt(node), closedNodes(nodes), closedPorts(nodes)];
};

function keysOf({ kind, object, previous }: ObjectChange, view: ObjectView): readonly string[] {
  if (kind === 'CustomResourceDefinition') return allKeys(view);
  // They may take hosts from streams, and from nobody else.
  if (kind === 'Ingress' && listGateway(view, 'TLSRoute').length === 0) return [];
  if (kind === 'Node') {
    const [next, old] = [object, previous].map((one) => standingIn(one as Stored<'Node'>));
    if (sameValue(next, old)) return [];
  }
  return listGateway(view, 'Gateway').length === 0 && kind !== GATEWAY_KINDS.GatewayClass
    ? []
    : allKeys(view);
}

function found(view: ObjectView, records: Pick<StoreView, 'get'>, { nowMs, random }: Moment): Plan {
  const kind = GATEWAY_KINDS.GatewayClass;
  if (records.get(FOUNDED) !== undefined || view.kinds().stored(kind) === undefined) return NO_PLAN;
  const also = {
    compare: [{ target: 'create', key: FOUNDED, is: '=', to: 0 }],
    success: [{ type: 'put', key: FOUNDED, value: CLASS }],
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
  view: ObjectView,
  kind: (typeof KINDS)[number],
  object: KubernetesObject,
  now: string,
  ports: PortWatch,
): object | undefined {
  if (kind === 'GatewayClass') {
    const one = object as GatewayClass;
    return one.spec.controllerName === GATEWAY_CONTROLLER ? classStatus(one, now) : undefined;
  }
  if (kind === 'Gateway') {
    const one = object as Gateway;
    if (!isOurs(one, view)) return undefined;
    return gatewayStatus(one, view, now, portsOfOthers(view.list('Node'), ports.table()));
  }
  const route = object as GatewayRoute;
  const status = routeStatus(route, kind, view, now);
  return status.parents.length === 0 && route.status === undefined ? undefined : status;
}

export const gatewayController = (
  records: Pick<StoreView, 'get'>,
  ports: PortWatch,
): Controller => ({
  name: NAME,
  writes: { custom: ['create', 'update-status'] },
  kinds: [
    ...Object.values(GATEWAY_KINDS),
    'CustomResourceDefinition',
    'Ingress',
    'Service',
    'Secret',
    'Namespace',
    'Node',
  ],
  keysOf,
  watchRecords: (view, concerned) => ports.watch(() => concerned(allKeys(view))),
  allKeys,
  reconcile: (view, key, moment) => {
    if (key === FOUND) return found(view, records, moment);
    const [name, namespace, own] = key.split('/') as [(typeof KINDS)[number], string, string];
    const kind: KindId = GATEWAY_KINDS[name];
    const object = view.get(kind, namespace, own);
    const status = object && statusOf(view, name, object, timestamp(moment.nowMs), ports);
    if (status === undefined || sameValue(status, (object as { status?: object }).status)) {
      return NO_PLAN;
    }
    return {
      writes: [{ type: 'update', kind, object: { ...object, status } as KubernetesObject }],
    };
  },
});
