// Computes the status of a Gateway, its class and its routes. Pure.

import { withCondition } from '../../../kinds/meta/conditions.ts';
import {
  addressesFor,
  servingAddresses,
  servingAddressesOf,
  closedNodes,
  closedPorts,
  describeNodes,
  type ClosedNode,
} from '../../../objects/ingress/ingress-readiness.ts';
import {
  GATEWAY_CONTROLLER,
  GATEWAY_GROUP,
  type Gateway,
  type GatewayClass,
  type GatewayCondition,
  type GatewayRoute,
  type ParentReference,
  type RouteKind,
  type RouteParentStatus,
} from '../../../objects/ingress/gateway/gateway-kinds.ts';
import {
  isServed,
  type EvaluatedListener,
  type ConditionReason,
} from '../../../objects/ingress/gateway/gateway-listeners.ts';
import { backendOf } from '../../../objects/ingress/gateway/backend-references.ts';
import { addressesOfNode } from '../../../objects/routing/machine-ports.ts';
import { isServedAt, serviceOf } from '../../../objects/ingress/gateway/gateway-address.ts';
import { GATEWAY_FEATURES } from '../../../objects/ingress/gateway/gateway-features.ts';
import type { ReadGateway } from '../../../objects/ingress/gateway/gateway-routes.ts';
import { join, parentKey } from '../../../objects/ingress/gateway/route-parents.ts';
import { unsupportedIn } from '../../../objects/ingress/gateway/route-rules.ts';
import type { RouteProblem } from '../../../objects/ingress/http-routes.ts';
import type { ZoneRoutes } from '../../../objects/ingress/route-watch.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { statusAddresses } from '../../../objects/global-dns/public-addresses.ts';

type View = Pick<ObjectView, 'get' | 'list'>;

/**
 * The outcome for one condition. A verdict that is undefined or has no reason means success, and the condition's type
 * is then used as its reason.
 */
type Verdict = (Partial<ConditionReason> & { readonly isGood?: true }) | undefined;

const isBad = (verdict: Verdict): boolean =>
  verdict?.reason !== undefined && verdict.isGood !== true;

/** The conditions with these verdicts. */
function conditionsOf(
  old: readonly GatewayCondition[] | undefined,
  generation: number | undefined,
  now: string,
  verdicts: Readonly<Record<string, Verdict>>,
): readonly GatewayCondition[] {
  return Object.entries(verdicts).reduce<readonly GatewayCondition[]>(
    (conditions, [type, verdict]) =>
      withCondition(
        conditions,
        {
          type,
          status: isBad(verdict) ? 'False' : 'True',
          reason: verdict?.reason ?? type,
          message: verdict?.message ?? '',
          observedGeneration: generation ?? 1,
        },
        now,
      ),
    old ?? [],
  );
}

export function classStatus({ metadata, status }: GatewayClass, now: string): object {
  const { generation } = metadata ?? {};
  return {
    ...status,
    conditions: conditionsOf(status?.conditions, generation, now, { Accepted: undefined }),
    supportedFeatures: GATEWAY_FEATURES.map((name) => ({ name })),
  };
}

interface GatewayStatus {
  readonly addresses?: readonly unknown[];
  readonly conditions?: readonly GatewayCondition[];
  readonly listeners?: readonly {
    readonly name: string;
    readonly conditions: readonly GatewayCondition[];
  }[];
}

/**
 * Computes a Gateway's status; undefined for a Gateway of another controller. `ofOthers` lists the ports that other
 * objects own, and `remote` the Gateway's addresses in other zones. With `awaitsService`, it is about to get an address
 * of the pool.
 */
export function gatewayStatus(
  gateway: Gateway,
  view: View,
  table: ZoneRoutes,
  now: string,
  ofOthers: readonly ClosedNode[] = [],
  remote: readonly (readonly string[])[] = [],
  awaitsService = false,
): object | undefined {
  const read = table.gateways.get(`${gateway.metadata?.namespace}/${gateway.metadata?.name}`);
  if (read === undefined) return undefined;
  const problems = table.problemsOf(read.owner);
  const overBudget = problems.find(({ reason }) => reason === 'OverBudget');
  const { generation } = gateway.metadata ?? {};
  const old: GatewayStatus | undefined = gateway.status;
  const { listeners, attachedRoutes } = read;
  const nodes = view.list('Node');
  const own = serviceOf(gateway, view);
  const machines = servingAddresses(view);
  const closed = [...closedPorts(nodes), ...(own === undefined ? ofOthers : [])];
  const serving = nodes.filter((node) => isServedAt(gateway, view, addressesOfNode(node)));
  const values =
    own === undefined || machines.length === 0
      ? addressesFor(
          serving,
          listeners.map(({ listenPort }) => listenPort.port),
          closed,
        )
      : (own.status?.loadBalancer?.ingress ?? []).map(({ ip = '' }) => ip);
  const listed = own === undefined ? statusAddresses(view, values, remote) : values;
  // A client that took the machines' addresses would lose them a moment later. Those in use stay until then.
  const isPending = awaitsService && (old?.addresses ?? []).length === 0;
  const addresses = (isPending ? [] : listed).map((value) => ({ type: 'IPAddress', value }));
  const isWanted = ({ port }: ClosedNode): boolean =>
    listeners.some(({ listenPort }) => listenPort.port === port);
  const conflicts = describeNodes(closed.filter(isWanted));
  const addressVerdict = isPending
    ? { reason: 'AddressNotAssigned', message: 'its Service has not been created yet' }
    : (addressProblem(gateway, values, conflicts) ?? { message: conflicts });
  const conditions = conditionsOf(old?.conditions, generation, now, {
    Accepted: overBudget ?? acceptance(read, problems),
    Programmed:
      overBudget !== undefined || !listeners.some(isServed)
        ? { reason: 'Invalid', message: 'none of its listeners can be served' }
        : machines.length === 0
          ? { reason: 'AddressNotAssigned', message: unanswered(closedNodes(nodes)) }
          : addressVerdict,
  });
  return {
    addresses,
    conditions,
    listeners: listeners.map((evaluated) => {
      const { name } = evaluated.listener;
      const before = old?.listeners?.find((one) => one.name === name)?.conditions;
      return {
        name,
        supportedKinds: evaluated.kinds.map((kind) => ({ group: GATEWAY_GROUP, kind })),
        attachedRoutes: attachedRoutes.get(evaluated) ?? 0,
        conditions: listenerConditions(
          evaluated,
          portVerdict(evaluated, closed, view),
          before,
          generation,
          now,
        ),
      };
    }),
  };
}

function acceptance(
  { gateway, listeners }: ReadGateway,
  [problem]: readonly RouteProblem[],
): Verdict {
  if (gateway.spec.infrastructure?.parametersRef !== undefined) {
    return { reason: 'InvalidParameters', message: 'parameters for Gateways are not supported' };
  }
  const refused = listeners.filter(
    (one) => one.refusal !== undefined || one.conflict !== undefined,
  );
  if (refused.length === 0) {
    return problem && { reason: 'ListenersNotValid', message: problem.message, isGood: true };
  }
  const isUseless = refused.length === listeners.length;
  const names = refused.map(({ listener: { name } }) => name).join(', ');
  return {
    reason: 'ListenersNotValid',
    message: `not served: ${names}`,
    ...(!isUseless && { isGood: true }),
  };
}

/** Why a Gateway does not get the addresses that it requests, or gets none at all. */
function addressProblem({ spec }: Gateway, values: readonly string[], conflicts: string): Verdict {
  const missing = (spec.addresses ?? []).flatMap(({ value }) =>
    value === undefined || values.includes(value) ? [] : [value],
  );
  if (missing.length > 0) {
    const message = `${missing.join(', ')} is not available: add it to the pool with skein network set --pool`;
    return { reason: 'AddressNotUsable', message };
  }
  return values.length > 0
    ? undefined
    : { reason: 'AddressNotAssigned', message: conflicts || 'the pool has no free address' };
}

const unanswered = (closed: readonly ClosedNode[]): string =>
  closed.length === 0
    ? 'no machine serves it yet'
    : `no machine serves it: ${describeNodes(closed)}`;

/** Whether something else holds a listener's port, on some or all of the serving machines. */
function portVerdict(
  { listenPort }: EvaluatedListener,
  all: readonly ClosedNode[],
  view: View,
): Verdict {
  const closed = all.filter(({ port }) => port === listenPort.port);
  if (closed.length === 0) return undefined;
  const answering = view.list('Node').filter((node) => servingAddressesOf(node).length > 0);
  const message = describeNodes(closed);
  return closed.length < answering.length ? { message } : { reason: 'PortUnavailable', message };
}

function listenerConditions(
  evaluated: EvaluatedListener,
  port: Verdict,
  old: readonly GatewayCondition[] | undefined,
  generation: number | undefined,
  now: string,
): readonly GatewayCondition[] {
  const { refusal, conflict, unresolved } = evaluated;
  const accepted = refusal ?? conflict ?? port;
  const problem = [accepted, unresolved].find(isBad);
  const conditions = conditionsOf(old, generation, now, {
    Accepted: accepted,
    ResolvedRefs: unresolved,
    Programmed: problem && { ...problem, reason: 'Invalid' },
  });
  // This condition is true when something is wrong.
  return withCondition<GatewayCondition>(
    conditions,
    {
      type: 'Conflicted',
      status: conflict === undefined ? 'False' : 'True',
      reason: conflict?.reason ?? 'NoConflicts',
      message: conflict?.message ?? '',
      observedGeneration: generation ?? 1,
    },
    now,
  );
}

/**
 * Computes a route's status. Entries of other controllers keep their order: two controllers that sorted them
 * differently would write forever.
 */
export function routeStatus(
  route: GatewayRoute,
  kind: RouteKind,
  view: View,
  table: ZoneRoutes,
  now: string,
): { readonly parents: readonly RouteParentStatus[] } {
  const { namespace = '', name = '' } = route.metadata ?? {};
  const problems = table.problemsOf({ kind, namespace, name });
  const unsupported = unsupportedIn(route, kind);
  const old = route.status?.parents ?? [];
  const unresolved = unresolvedIn(route, kind, view);
  const own = (route.spec.parentRefs ?? []).flatMap((parentRef): readonly RouteParentStatus[] => {
    const parent = parentKey(parentRef, route);
    const read = table.gateways.get(parent);
    if (read === undefined) return [];
    const joined = join(parentRef, route, kind, read.gateway, read.listeners, view);
    const before = old.find((one) => isSameParent(one, parentRef))?.conditions;
    const verdicts = {
      Accepted:
        'attachments' in joined ? (unsupported ?? problemVerdict(problems, parent)) : joined,
      ResolvedRefs: unresolved,
    };
    const conditions = conditionsOf(before, route.metadata?.generation, now, verdicts);
    return [{ parentRef, controllerName: GATEWAY_CONTROLLER, conditions }];
  });
  const retained = old.flatMap((one) =>
    one.controllerName === GATEWAY_CONTROLLER
      ? own.filter(({ parentRef }) => isSameParent(one, parentRef))
      : [one],
  );
  return { parents: [...retained, ...own.filter((one) => !retained.includes(one))] };
}

/** A route that loses a path to another one is still accepted, as the Gateway API prescribes. */
function problemVerdict(all: readonly RouteProblem[], parent: string): Verdict {
  const problems = all.filter(
    (one) => (one.parent ?? parent) === parent && one.reason !== 'PathTaken',
  );
  const problem = problems.find(({ isPartial }) => isPartial !== true) ?? problems[0];
  if (problem === undefined) return undefined;
  const reason = problem.reason === 'ProxyRejected' ? 'UnsupportedValue' : problem.reason;
  return { reason, message: problem.message, ...(problem.isPartial === true && { isGood: true }) };
}

const isSameParent = (
  { parentRef, controllerName }: RouteParentStatus,
  { namespace, name, sectionName, port }: ParentReference,
): boolean =>
  controllerName === GATEWAY_CONTROLLER &&
  parentRef.name === name &&
  parentRef.namespace === namespace &&
  parentRef.sectionName === sectionName &&
  parentRef.port === port;

const unresolvedIn = (
  { metadata, spec }: GatewayRoute,
  kind: RouteKind,
  view: View,
): ConditionReason | undefined =>
  (spec.rules ?? [])
    .flatMap(({ backendRefs = [] }) => backendRefs)
    .map((ref) => backendOf(ref, kind, metadata?.namespace ?? '', view))
    .find((found): found is ConditionReason => 'reason' in found);
