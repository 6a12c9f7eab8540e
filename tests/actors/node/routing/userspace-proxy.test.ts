// Where the kernel routes while a Service has no endpoint, and when userspace proxy listeners close.

import assert from 'node:assert/strict';
import { fixedAddress } from '../../../../actors/objects/routing/own-addresses.ts';
import { createBalancer } from '../../../../actors/node/routing/balancer.ts';
import { createListenerRegistry } from '../../../../actors/node/routing/listener-status.ts';
import { routingActor } from '../../../../actors/node/routing/routing-actor.ts';
import { storeKey } from '../../../../actors/objects/store/object-keys.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { createActorSystem, ok } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { nowhereElse } from './some-route.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const metadata = { name: 'web', namespace: 'default' };
const service = {
  metadata,
  spec: { clusterIP: '10.96.0.9', ports: [{ name: 'http', port: 80 }] },
};
const slice = {
  metadata: { ...metadata, labels: { 'kubernetes.io/service-name': 'web' } },
  ports: [{ name: 'http', port: 8080 }],
  endpoints: [{ addresses: ['10.244.0.1'], nodeName: 'n1', targetRef: { uid: 'p' } }],
};

/** A peer that routes for one Service. `events` tells what it did. */
function scene(remoteZones: typeof nowhereElse) {
  const simulation = createSimulation(1);
  const { clock, random, dispatcher } = simulation.peer('a');
  const log = createRingLogger(clock, 10);
  const onFailure = (): void => undefined;
  const system = createActorSystem({ peer: 'a', clock, random, dispatcher, log, onFailure });
  const store = createMemoryStore();
  const put = (kind: 'Service' | 'EndpointSlice', object: object): void => {
    const key = storeKey({ kind, namespace: 'default', name: 'web' });
    const success = [{ type: 'put', key, value: JSON.stringify(object) }] as const;
    store.apply({ compare: [], success });
  };
  put('Service', service);
  const events: string[] = [];
  system.spawn('routing', routingActor, {
    view: createObjects(store).view,
    mesh: {
      member: () => undefined,
      memberNamed: () => undefined,
      onMember: () => () => undefined,
    },
    listener: {
      listen: (host) => {
        events.push(`opened ${host}`);
        return Promise.resolve(
          ok({ port: 1_000, close: () => void events.push(`closed ${host}`) }),
        );
      },
    },
    forwarder: {
      accept: () => Promise.resolve(),
      counters: { connections: 0, refused: 0, failedAttempts: 0 },
    },
    balancer: createBalancer(),
    remoteZones,
    kernel: {
      put: (_owner, places, frontOf) => {
        const [place] = places;
        const front = place && frontOf(place);
        events.push(`told ${front === undefined ? 'of pods' : `${front.address}:${front.port}`}`);
      },
      putPod: () => undefined,
      putFurther: () => undefined,
      isOwnAddress: () => Promise.resolve(true),
      begin: () => () => undefined,
      settled: () => {
        events.push('asked');
        return Promise.resolve();
      },
    },
    nodeName: 'n1',
    hasClusterAddresses: true,
    machine: fixedAddress('192.0.2.1'),
    frontAddress: '127.70.0.1',
    listeners: createListenerRegistry(),
  });
  const settle = () => simulation.run({ untilMs: simulation.nowMs() + 100 });
  return { put, events, settle };
}

it('closes a proxy listener only after the rules route elsewhere', async () => {
  const { put, events, settle } = scene({ ...nowhereElse, isSpread: () => true });
  await settle();
  events.length = 0;
  put('EndpointSlice', slice);
  await settle();
  assert.deepEqual(events, ['told of pods', 'asked', 'closed 10.96.0.9']);
});

it('refuses connections to a Service that no pod can answer for', async () => {
  const { put, events, settle } = scene(nowhereElse);
  await settle();
  // Nothing listens on the Service's own port. The listener on loopback is for users.
  assert.deepEqual(events, ['opened 127.70.0.1', 'told 10.96.0.9:80']);
  events.length = 0;
  put('EndpointSlice', slice);
  await settle();
  assert.deepEqual(events, ['told of pods']);
});
