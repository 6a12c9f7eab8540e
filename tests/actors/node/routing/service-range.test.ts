// Cluster IPs: which sockets are opened, and what happens when one is already in use.

import assert from 'node:assert/strict';
import { fixedAddress } from '../../../../actors/objects/routing/own-addresses.ts';
import { viewOf } from '../../objects/view-of.ts';
import { createBalancer } from '../../../../actors/node/routing/balancer.ts';
import { socketsOf } from '../../../../actors/node/routing/proxy-sockets.ts';
import { createListenerRegistry } from '../../../../actors/node/routing/listener-status.ts';
import { routingActor } from '../../../../actors/node/routing/routing-actor.ts';
import { createActorSystem, failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { nowhereElse, someRoute } from './some-route.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const route = someRoute({
  clusterIP: '10.96.7.7',
  nodePort: 30_080,
  machineAddresses: ['192.0.2.1'],
});
const places = { frontAddress: '127.70.0.1', machine: fixedAddress('192.0.2.1') };

describe('the sockets of a Service', () => {
  it('are on loopback, at its NodePort, and at its cluster address where that is local', () => {
    const at = (hasClusterAddresses: boolean) =>
      socketsOf(route, { ...places, hasClusterAddresses }, false).map(
        ({ host, port }) => `${host}:${port}`,
      );
    assert.deepEqual(at(false), ['127.70.0.1:80', '192.0.2.1:30080']);
    assert.deepEqual(at(true), ['127.70.0.1:80', '192.0.2.1:30080', '10.96.7.7:80']);
  });

  it('are retried if another peer has them, and that is logged once', async () => {
    const simulation = createSimulation(1);
    const { clock, random, dispatcher } = simulation.peer('a');
    const log = createRingLogger(clock, 10);
    const system = createActorSystem({
      peer: 'a',
      clock,
      random,
      dispatcher,
      log,
      onFailure: () => undefined,
    });
    const { namespace, service: name, clusterIP, port } = route;
    const service = { metadata: { namespace, name }, spec: { clusterIP, ports: [{ port }] } };
    let attempts = 0;
    let isTaken = true;
    const listeners = createListenerRegistry();
    system.spawn('routing', routingActor, {
      view: viewOf([{ kind: 'Service', object: service }]),
      mesh: {
        member: () => undefined,
        memberNamed: () => undefined,
        onMember: () => () => undefined,
      },
      listener: {
        listen: (host, wanted) => {
          if (host !== clusterIP)
            return Promise.resolve(ok({ port: wanted, close: () => undefined }));
          attempts++;
          return Promise.resolve(
            isTaken
              ? failed(new SkeinError('conflict', 'taken'))
              : ok({ port: wanted, close: () => undefined }),
          );
        },
      },
      forwarder: {
        accept: () => Promise.resolve(),
        counters: { connections: 0, refused: 0, failedAttempts: 0 },
      },
      balancer: createBalancer(),
      remoteZones: nowhereElse,
      ...places,
      nodeName: 'a',
      hasClusterAddresses: true,
      listeners,
    });
    await simulation.run({ until: () => attempts === 4, limitMs: 60_000 });
    const told = log
      .lines()
      .filter(({ message }) => message.includes('failed to open a proxy listener'));
    assert.equal(told.length, 1);
    isTaken = false;
    await simulation.run({ until: () => listeners.listeners.length === 2, limitMs: 60_000 });
    assert.equal(listeners.listeners[1]?.address, '10.96.7.7:80');
  });
});
