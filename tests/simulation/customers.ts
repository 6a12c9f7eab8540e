// Simulated clients of a Service: from each running machine, they keep connecting to every pod that the Service may
// route to.

import {
  createEndpointHealthTracker,
  nodeHealthOf,
} from '../../actors/node/routing/endpoint-health.ts';
import { routesOf, type Endpoint } from '../../actors/node/routing/route-table.ts';
import { slicesOfService } from '../../actors/objects/routing/service-slices.ts';
import type { Cluster, UpMember } from './cluster.ts';

const REST_MS = 20;

/** A connection that was refused or had no endpoint. */
export interface Refusal {
  /** Where the client runs. */
  readonly at: string;
  readonly atMs: number;
  readonly why: string;
}

export interface Customers {
  readonly refusals: readonly Refusal[];
  /** Connections so far. */
  readonly asked: () => number;
  readonly goHome: () => void;
}

/** Where connections to a Service of the namespace `default` go from a peer's machine. */
export function endpointsAt({ name, life }: UpMember, of: string): readonly Endpoint[] {
  const { mesh, objects } = life.peer;
  const { view } = objects;
  const service = view.get('Service', 'default', of);
  if (service === undefined) return [];
  const standing = (node: string): ReturnType<typeof nodeHealthOf> =>
    nodeHealthOf({ view, mesh }, node);
  const outlook = createEndpointHealthTracker({ node: name }, standing, () => undefined);
  const slices = slicesOfService(view, 'default', of);
  return routesOf(service, slices, outlook).flatMap(({ endpoints }) => endpoints);
}

export function sendCustomers({ simulation, up, members }: Cluster, service: string): Customers {
  const refusals: Refusal[] = [];
  let asked = 0;
  let isOver = false;
  const ask = (): void => {
    if (isOver) return;
    const running = new Set(
      members().flatMap(({ machine }) => machine.containers.running().map(({ podUid }) => podUid)),
    );
    for (const member of up()) {
      const refuse = (why: string): void =>
        void refusals.push({ at: member.name, atMs: simulation.nowMs(), why });
      const endpoints = endpointsAt(member, service);
      if (endpoints.length === 0) refuse('there is no pod');
      for (const endpoint of endpoints) {
        asked++;
        const isThere = 'podUid' in endpoint && running.has(endpoint.podUid);
        if (!isThere) refuse(`no answer from ${'node' in endpoint ? endpoint.node : 'there'}`);
      }
    }
    simulation.schedule(REST_MS, ask);
  };
  ask();
  return { refusals, asked: () => asked, goHome: () => (isOver = true) };
}
