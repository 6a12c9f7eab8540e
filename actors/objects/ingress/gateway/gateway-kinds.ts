// The types of the Gateway API, limited to the fields that Skein reads. The CRDs in the cluster validate the rest.

import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import type { CustomKind, KubernetesObject } from '../../../kinds/kinds.ts';
import type { Condition } from '../../../kinds/meta/conditions.ts';
import type { ObjectView } from '../../objects.ts';

export const GATEWAY_GROUP = 'gateway.networking.k8s.io';

/** The `spec.controllerName` of Skein's GatewayClasses. */
export const GATEWAY_CONTROLLER = 'skein.dev/gateway';

export interface GatewayClass extends KubernetesObject {
  readonly spec: { readonly controllerName: string; readonly parametersRef?: object };
  readonly status?: { readonly conditions?: readonly GatewayCondition[] };
}

export interface GatewayCondition extends Condition {
  observedGeneration?: number;
}

/** A reference to an object, by default in the referrer's namespace. */
export interface Reference {
  readonly group?: string;
  readonly kind?: string;
  readonly namespace?: string;
  readonly name: string;
}

export interface Listener {
  readonly name: string;
  readonly hostname?: string;
  readonly port: number;
  readonly protocol: string;
  readonly tls?: { readonly mode?: string; readonly certificateRefs?: readonly Reference[] };
  readonly allowedRoutes?: {
    readonly namespaces?: { readonly from?: string; readonly selector?: LabelSelector };
    readonly kinds?: readonly { readonly group?: string; readonly kind: string }[];
  };
}

export interface Gateway extends KubernetesObject {
  readonly spec: {
    readonly gatewayClassName: string;
    readonly listeners: readonly Listener[];
    readonly addresses?: readonly { readonly type?: string; readonly value?: string }[];
    readonly infrastructure?: {
      readonly labels?: Readonly<Record<string, string>>;
      readonly annotations?: Readonly<Record<string, string>>;
      readonly parametersRef?: Reference;
    };
    /** Client certificate validation, and the certificates presented to backends. */
    readonly tls?: { readonly frontend?: object; readonly backend?: object };
  };
  readonly status?: object;
}

export interface ParentReference extends Reference {
  readonly sectionName?: string;
  readonly port?: number;
}

export interface BackendReference extends Reference {
  readonly port?: number;
  readonly weight?: number;
}

interface HeaderMatch {
  readonly type?: string;
  readonly name: string;
  readonly value: string;
}

interface HeaderFilter {
  readonly set?: readonly { readonly name: string; readonly value: string }[];
  readonly add?: readonly { readonly name: string; readonly value: string }[];
  readonly remove?: readonly string[];
}

export interface PathFilter {
  readonly type: string;
  readonly replaceFullPath?: string;
  readonly replacePrefixMatch?: string;
}

export interface RouteFilter {
  readonly type: string;
  readonly requestHeaderModifier?: HeaderFilter;
  readonly responseHeaderModifier?: HeaderFilter;
  readonly requestRedirect?: {
    readonly scheme?: string;
    readonly hostname?: string;
    readonly port?: number;
    readonly path?: PathFilter;
    readonly statusCode?: number;
  };
  readonly urlRewrite?: { readonly hostname?: string; readonly path?: PathFilter };
  readonly cors?: {
    readonly allowOrigins?: readonly string[];
    readonly allowCredentials?: boolean;
    readonly allowMethods?: readonly string[];
    readonly allowHeaders?: readonly string[];
    readonly exposeHeaders?: readonly string[];
    readonly maxAge?: number;
  };
}

export interface RouteMatch {
  readonly path?: { readonly type?: string; readonly value?: string };
  readonly headers?: readonly HeaderMatch[];
  readonly queryParams?: readonly HeaderMatch[];
  /** For an HTTPRoute, an HTTP method such as GET; for a GRPCRoute, a service and its method. */
  readonly method?:
    | string
    | { readonly type?: string; readonly service?: string; readonly method?: string };
}

export interface RouteRule {
  readonly matches?: readonly RouteMatch[];
  readonly filters?: readonly RouteFilter[];
  readonly backendRefs?: readonly (BackendReference & {
    readonly filters?: readonly RouteFilter[];
  })[];
  readonly timeouts?: { readonly request?: string; readonly backendRequest?: string };
}

/** A route of any kind. Stream routes have no matches and no filters. */
export interface GatewayRoute extends KubernetesObject {
  readonly spec: {
    readonly parentRefs?: readonly ParentReference[];
    readonly hostnames?: readonly string[];
    readonly rules?: readonly RouteRule[];
  };
  readonly status?: { readonly parents?: readonly RouteParentStatus[] };
}

export interface RouteParentStatus {
  readonly parentRef: ParentReference;
  readonly controllerName: string;
  readonly conditions: readonly GatewayCondition[];
}

export interface ReferenceGrant extends KubernetesObject {
  readonly spec: {
    readonly from: readonly {
      readonly group: string;
      readonly kind: string;
      readonly namespace: string;
    }[];
    readonly to: readonly {
      readonly group: string;
      readonly kind: string;
      readonly name?: string;
    }[];
  };
}

interface GatewayTypes {
  GatewayClass: GatewayClass;
  Gateway: Gateway;
  HTTPRoute: GatewayRoute;
  GRPCRoute: GatewayRoute;
  TLSRoute: GatewayRoute;
  TCPRoute: GatewayRoute;
  ReferenceGrant: ReferenceGrant;
}

/** The kinds' names in the store. */
export const GATEWAY_KINDS: Readonly<Record<keyof GatewayTypes, CustomKind>> = {
  GatewayClass: `gatewayclasses.${GATEWAY_GROUP}`,
  Gateway: `gateways.${GATEWAY_GROUP}`,
  HTTPRoute: `httproutes.${GATEWAY_GROUP}`,
  GRPCRoute: `grpcroutes.${GATEWAY_GROUP}`,
  TLSRoute: `tlsroutes.${GATEWAY_GROUP}`,
  TCPRoute: `tcproutes.${GATEWAY_GROUP}`,
  ReferenceGrant: `referencegrants.${GATEWAY_GROUP}`,
};

export type RouteKind = 'HTTPRoute' | 'GRPCRoute' | 'TLSRoute' | 'TCPRoute';
export const ROUTE_KINDS: readonly RouteKind[] = ['HTTPRoute', 'GRPCRoute', 'TLSRoute', 'TCPRoute'];

/** Empty if the kind's CRD is not installed. */
export const listGateway = <K extends keyof GatewayTypes>(
  view: Pick<ObjectView, 'list'>,
  kind: K,
  namespace?: string,
): readonly Readonly<GatewayTypes[K]>[] =>
  view.list(GATEWAY_KINDS[kind], namespace) as unknown as readonly Readonly<GatewayTypes[K]>[];

/** Oldest first, because the oldest object wins a conflict. */
export const byAge = (a: KubernetesObject, b: KubernetesObject): number =>
  ageOf(a) < ageOf(b) ? -1 : 1;
export const sortByAge = <T>(items: readonly T[], objectOf: (item: T) => KubernetesObject): T[] =>
  items
    .map((item) => ({ item, age: ageOf(objectOf(item)) }))
    .sort((a, b) => (a.age < b.age ? -1 : 1))
    .map(({ item }) => item);
const ageOf = ({ metadata }: KubernetesObject): string =>
  `${metadata?.creationTimestamp ?? ''} ${metadata?.namespace}/${metadata?.name}`;
