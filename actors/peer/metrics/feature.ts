// The metrics feature: publishes the facts and the price of this node, and serves `kubectl top`.

import { nodeFactsActor } from '../../node/metrics/telemetry/node-facts-actor.ts';
import { priceActor } from '../../node/metrics/telemetry/price-actor.ts';
import { createUsageCollection } from '../../node/metrics/telemetry/usage-collection.ts';
import type { Feature } from '../feature.ts';
import { supervision } from '../supervision.ts';
import { metricsResources } from '../../resources/metrics/resources.ts';

export const metricsFeature: Feature = {
  start: ({ options: { name }, ports, parts, node, measuring }) => {
    const { system, mesh, objects } = parts;
    const { view } = objects;
    const { readPrice: read } = ports.machine;
    if (node !== undefined) {
      system.spawn('node-facts', nodeFactsActor, { name, view, mesh }, supervision);
      if (read !== undefined)
        system.spawn('price', priceActor, { name, objects, read }, supervision);
    }
    const usage = createUsageCollection({ system, mesh, clock: ports.clock });
    return {
      resources: metricsResources({ view, usage }),
      survey: () => Promise.resolve(measuring.survey()),
      stop: measuring.close,
    };
  },
};
