// Notices that a price has changed in any zone, so that offers are requested only then.

import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Clock, Timer } from '../../../../runtime/index.ts';
import type { Objects } from '../../../objects/objects.ts';
import { PRICE_KEY } from '../../../objects/scheduling/node-price.ts';

const CHECK_INTERVAL_MS = 5_000;

export interface PriceWatch {
  /** A text that changes with the prices. Empty while no price is set. */
  readonly version: () => string;
  /** Keeps the version current, and reports its changes. Returns a function that stops. */
  readonly watch: (changed: () => void) => () => void;
}

export function createPriceWatch(deps: {
  readonly objects: Pick<Objects, 'view'>;
  readonly federation: Pick<FederationLinks, 'zones'>;
  readonly clock: Clock;
}): PriceWatch {
  const read = (): string => {
    const nodes = deps.objects.view.list('Node');
    const here = new Set(nodes.flatMap(({ metadata }) => metadata.annotations?.[PRICE_KEY] ?? []));
    const others = deps.federation
      .zones()
      .flatMap(({ name, report }) =>
        report?.price === undefined ? [] : `${name}=${report.price}`,
      );
    return [...[...here].sort(), ...others].join();
  };
  let version = '';
  return {
    version: () => version,
    watch: (changed) => {
      let timer: Timer;
      const check = (): void => {
        const before = version;
        version = read();
        timer = deps.clock.setTimer(CHECK_INTERVAL_MS, check);
        if (version !== before) changed();
      };
      check();
      return () => timer.cancel();
    },
  };
}
