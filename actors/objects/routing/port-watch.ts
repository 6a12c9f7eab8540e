// Keeps the port table up to date, one changed object at a time.

import { watchKey, type Store } from '../../../consensus/index.ts';
import type { KindId, KubernetesObject, Stored } from '../../kinds/kinds.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import { GATEWAY_KINDS, listGateway, type Gateway } from '../ingress/gateway/gateway-kinds.ts';
import type { ObjectChange, ObjectView } from '../objects.ts';
import { addressesOfNode, isExcludedFromBalancers } from './machine-ports.ts';
import { gatewayClaims, ingressClaims, podClaims, serviceClaims } from './port-claims.ts';
import type { PortClaim } from './port-claims.ts';
import { claimKey, portKey, portOrderKey, portOrderRecord } from './port-order.ts';
import { portTableOf, type PortTable } from './port-table.ts';
import { networkRecord } from './zone-network.ts';

export interface PortWatch {
  readonly table: () => PortTable;
  /**
   * Calls `changed` when the last table read is outdated. Supports one watcher at a time. Returns a function that stops
   * the watch.
   */
  readonly watch: (changed: () => void) => () => void;
}

const { Gateway: GATEWAY, GatewayClass: GATEWAY_CLASS } = GATEWAY_KINDS;

/** With `node`, only the pods of that machine are read. */
export function createPortWatch(
  store: Pick<Store, 'view' | 'watch'>,
  view: ObjectView,
  node?: string,
): PortWatch {
  /** The port claims of each object. Filled on the first read, and cached only while there is a watcher. */
  let claims: Map<string, readonly PortClaim[]> | undefined;
  /** How many objects make each claim. */
  const counts = new Map<string, number>();
  let table: PortTable | undefined;
  let isWatched = false;

  const claimsOf = (kind: KindId, object: KubernetesObject): readonly PortClaim[] => {
    if (kind === 'Service') return serviceClaims(object as Stored<'Service'>, store.view);
    if (kind === 'Ingress') return ingressClaims(object as Stored<'Ingress'>, view);
    if (kind !== 'Pod') return gatewayClaims(kind, object as Gateway, view);
    return podClaims(object as Stored<'Pod'>).filter(
      (claim) => (node ?? claim.node) === claim.node,
    );
  };
  /**
   * Updates an object's claims. Returns false if the port table is unchanged, as for one more DaemonSet pod with an
   * uncontested port.
   */
  const update = (kind: KindId, object: KubernetesObject, exists = true): boolean => {
    const id = `${kind}/${object.metadata?.namespace}/${object.metadata?.name}`;
    const old = claims!.get(id) ?? [];
    const next = exists ? claimsOf(kind, object) : [];
    if (sameValue(old, next)) return false;
    if (next.length === 0) claims!.delete(id);
    else claims!.set(id, next);
    const matters = (claim: PortClaim, step: number): boolean => {
      const before = counts.get(claimKey(claim)) ?? 0;
      if (before + step === 0) counts.delete(claimKey(claim));
      else counts.set(claimKey(claim), before + step);
      return before === 0 || before + step === 0 || table?.contested.has(portKey(claim)) === true;
    };
    return [
      ...next.map((claim) => matters(claim, 1)),
      ...old.map((claim) => matters(claim, -1)),
    ].includes(true);
  };
  const updateAll = (kind: KindId, objects: readonly KubernetesObject[]): boolean =>
    objects.map((object) => update(kind, object)).includes(true);
  const updateGateways = (): boolean => updateAll(GATEWAY, listGateway(view, 'Gateway'));
  const read = (): PortTable => {
    if (claims === undefined || !isWatched) {
      claims = new Map();
      counts.clear();
      updateAll('Service', view.list('Service'));
      updateAll(
        'Pod',
        node === undefined ? [...view.podsMarked('host-ports')] : view.podsOnNode(node),
      );
      updateAll('Ingress', view.list('Ingress'));
      updateGateways();
    }
    return portTableOf([...claims.values()].flat(), portOrderRecord.read(store.view), () =>
      view.list('Node'),
    );
  };
  const apply = ({ kind, object, previous }: ObjectChange): boolean => {
    if (kind === 'IngressClass') return updateAll('Ingress', view.list('Ingress'));
    if (kind === GATEWAY_CLASS) return updateGateways();
    if (kind === 'Node') return machineOf(object) !== machineOf(previous);
    const changed = (object ?? previous)!;
    const isOfGateway = changed.metadata.ownerReferences?.some((owner) => owner.kind === 'Gateway');
    return [
      update(kind, changed, object !== undefined),
      isOfGateway === true && updateGateways(),
    ].includes(true);
  };
  return {
    table: () => (isWatched ? (table ??= read()) : read()),
    watch: (changed) => {
      isWatched = true;
      claims = undefined;
      table = undefined;
      const invalidate = (): void => {
        if (table === undefined) return;
        table = undefined;
        changed();
      };
      const reload = (): void => {
        claims = undefined;
        invalidate();
      };
      const stops = [
        view.watch(
          ['Service', 'Pod', 'Node', 'Ingress', 'IngressClass', GATEWAY, GATEWAY_CLASS],
          (change) => {
            if (claims !== undefined && apply(change)) invalidate();
          },
        ),
        watchKey(store, portOrderKey, invalidate),
        networkRecord.watch(store, reload),
      ];
      return () => {
        isWatched = false;
        stops.forEach((stop) => stop());
      };
    },
  };
}

const machineOf = (node: KubernetesObject | undefined): string | undefined =>
  node && `${addressesOfNode(node as Stored<'Node'>).join()} ${isExcludedFromBalancers(node)}`;
