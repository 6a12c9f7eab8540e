// Orders the changes of a project's routes so that nothing is ever served without its protection. Pure.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { Application, KubeObject } from '../translate/context.ts';
import { restrictionsOf } from '../translate/ingresses.ts';
import { idOf } from '../translate/translate.ts';
import type { Plan } from './plan.ts';

const hostsOf = (route: KubeObject): readonly (string | undefined)[] =>
  route.kind === 'Ingress' ? ((route as Ingress).spec!.rules ?? []).map(({ host }) => host) : [];

/** An open route would serve the requests of a protected one that does not exist yet. */
export const routesInSafeOrder = ({ services }: Application): readonly KubeObject[] =>
  services
    .flatMap(({ routes }) => routes)
    .toSorted((a, b) => restrictionsOf(b).length - restrictionsOf(a).length);

/** The routes that add a protection to a host that is served. They come before the new pods, which may rely on it. */
export function tighteningRoutes(
  app: Application,
  { live }: Pick<Plan, 'live'>,
): readonly KubeObject[] {
  const served = new Set([...live.values()].flatMap(hostsOf));
  return routesInSafeOrder(app).filter((route) => {
    const deployed = live.get(idOf(route));
    const before = deployed === undefined ? [] : restrictionsOf(deployed);
    return (
      hostsOf(route).some((host) => served.has(host)) &&
      restrictionsOf(route).some((restriction) => !before.includes(restriction))
    );
  });
}
