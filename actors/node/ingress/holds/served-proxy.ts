// This machine's proxy and Service routes, as holds use them: what is served, and a wait until changes have taken effect.

import { withTimeout, type Clock } from '../../../../runtime/index.ts';
import type { HttpRoutes } from '../../../objects/ingress/http-routes.ts';
import type { HttpProxy } from '../http-proxy.ts';
import type { WorkerActivity } from '../proxy-activity.ts';
import type { ProxySection } from '../proxy-site.ts';

/** An actor that has restarted never answers. */
const FLUSH_TIMEOUT_MS = 2_000;

export type Flush = (done: () => void) => void;

export interface ServedProxy {
  /** The actors call these when they have started, and whenever the proxy's routes change. */
  readonly attach: (actor: 'ingress' | 'routing', flush: Flush) => void;
  readonly show: (routes: HttpRoutes | undefined, sections: readonly ProxySection[]) => void;
  readonly routes: () => HttpRoutes | undefined;
  /** The sections that lead to these Services of the namespace, or to any. */
  readonly sectionsOf: (namespace: string, services?: readonly string[]) => readonly string[];
  /** Resolves with whether the actor has applied all changes so far. */
  readonly flush: (actor: 'ingress' | 'routing') => Promise<boolean>;
  /** Undefined while the proxy does not answer. */
  readonly activity: (
    sections: readonly string[],
  ) => Promise<readonly WorkerActivity[] | undefined>;
}

export function createServedProxy(proxy: HttpProxy | undefined, clock: Clock): ServedProxy {
  const flushes = new Map<string, Flush>();
  let routes: HttpRoutes | undefined;
  let sections: readonly ProxySection[] = [];
  return {
    attach: (actor, flush) => void flushes.set(actor, flush),
    show: (shownRoutes, shownSections) => {
      routes = shownRoutes;
      sections = shownSections;
    },
    routes: () => routes,
    sectionsOf: (namespace, services) => {
      const prefix = `${namespace}/`;
      const isMeant = (service: string): boolean =>
        service.startsWith(prefix) && (services?.includes(service.slice(prefix.length)) ?? true);
      return sections.filter((one) => one.services?.some(isMeant)).map(({ name }) => name);
    },
    flush: async (actor) => {
      const flush = flushes.get(actor) ?? ((done: () => void): void => done());
      const applied = new Promise<true>((resolve) => flush(() => resolve(true)));
      return (await withTimeout(clock, FLUSH_TIMEOUT_MS, applied)) === true;
    },
    activity: async (names) =>
      names.length === 0 || proxy?.activity === undefined ? [] : proxy.activity(names),
  };
}
