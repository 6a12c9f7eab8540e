// Connects a controller to the table of routes: it is woken for each object whose problems change.

import type { RouteOwner } from '../../objects/ingress/http-routes.ts';
import type { RouteWatch } from '../../objects/ingress/route-watch.ts';
import { NO_PLAN, type Controller } from '../duties/controller.ts';

/** Reconciling this key brings the table up to date. */
export const TABLE = 'table';

/**
 * Connects a controller to the route table. `keysOf` returns the controller's keys for an object. `plan` runs whenever
 * the table changes.
 */
export const withRouteTable = (
  controller: Controller,
  routes: RouteWatch,
  keysOf: (owner: RouteOwner) => readonly string[],
  plan: Controller['reconcile'] = () => NO_PLAN,
): Controller => ({
  ...controller,
  watchRecords: (view, concerned) => {
    const stopOwn = controller.watchRecords?.(view, concerned);
    const stop = routes.watch({
      outdated: () => concerned([TABLE]),
      problemsChanged: (owners) => concerned(owners.flatMap(keysOf)),
    });
    concerned([TABLE]);
    return () => {
      stopOwn?.();
      stop();
    };
  },
  reconcile: (view, key, moment) => {
    if (key !== TABLE) return controller.reconcile(view, key, moment);
    routes.table();
    return plan(view, key, moment);
  },
});

export const ingressKeys = ({ kind, namespace, name }: RouteOwner): readonly string[] =>
  kind === 'Ingress' ? [`${namespace}/${name}`] : [];
