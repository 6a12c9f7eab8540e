// The controller that writes into each Ingress's status the addresses at which it is served.

import { servedClassOf } from '../../objects/ingress/ingress-classes.ts';
import {
  addressesFor,
  servingAddressesOf,
  portsOfOthers,
} from '../../objects/ingress/ingress-readiness.ts';
import type { RouteWatch } from '../../objects/ingress/route-watch.ts';
import type { PortWatch } from '../../objects/routing/port-watch.ts';
import type { ObjectChange, ObjectView } from '../../objects/objects.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { NO_PLAN, parseWorkKey, workKey, workKeyOf } from '../duties/controller.ts';
import type { Controller, Plan } from '../duties/controller.ts';
import { ingressKeys, withRouteTable } from './table-keys.ts';
import { NO_REMOTE_ADDRESSES, statusAddresses } from '../../objects/global-dns/public-addresses.ts';
import type { RemoteAddresses } from '../../objects/global-dns/public-addresses.ts';

const allKeys = (view: ObjectView): readonly string[] => view.list('Ingress').map(workKeyOf);

function keysOf(change: ObjectChange, view: ObjectView): readonly string[] {
  const { kind, key, object, previous } = change;
  if (kind === 'Ingress') return [workKey(key.namespace, key.name)];
  if (kind === 'IngressClass') return allKeys(view);
  // Nodes change often, but their serving addresses seldom do.
  const [next, old] = [object, previous].map((node) => servingAddressesOf(node as Stored<'Node'>));
  return sameValue(next, old) ? [] : allKeys(view);
}

function reconcile(
  view: ObjectView,
  key: string,
  ports: PortWatch,
  routes: RouteWatch,
  remote: RemoteAddresses,
): Plan {
  const { namespace, name } = parseWorkKey(key);
  const ingress = view.get('Ingress', namespace, name);
  if (ingress === undefined || servedClassOf(ingress, view) === undefined) return NO_PLAN;
  const problems = routes.table().problemsOf({ kind: 'Ingress', namespace, name });
  const nodes = problems.some(({ reason }) => reason === 'OverBudget') ? [] : view.list('Node');
  const port = (ingress.spec?.tls ?? []).length > 0 ? 443 : 80;
  const own = addressesFor(nodes, [port], portsOfOthers(nodes, ports.table()));
  const addresses = statusAddresses(view, own, remote.of('Ingress', ingress)).map((ip) => ({ ip }));
  if (sameValue(addresses, ingress.status?.loadBalancer?.ingress ?? [])) return NO_PLAN;
  const status = { loadBalancer: addresses.length === 0 ? {} : { ingress: addresses } };
  return { writes: [{ type: 'update', kind: 'Ingress', object: { ...ingress, status } }] };
}

export const ingressStatusController = (
  ports: PortWatch,
  routes: RouteWatch,
  remote: RemoteAddresses = NO_REMOTE_ADDRESSES,
): Controller =>
  withRouteTable(
    {
      name: 'ingress-status',
      writes: { Ingress: ['update-status'] },
      awaits: ['Ingress'],
      kinds: ['Ingress', 'IngressClass', 'Node'],
      keysOf,
      watchRecords: (view, concerned) => {
        const stops = [ports, remote].map(({ watch }) => watch(() => concerned(allKeys(view))));
        return () => stops.forEach((stop) => stop());
      },
      allKeys,
      reconcile: (view, key) => reconcile(view, key, ports, routes, remote),
    },
    routes,
    ingressKeys,
  );
