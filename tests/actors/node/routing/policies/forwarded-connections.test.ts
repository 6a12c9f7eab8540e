// Connections that the peer forwards itself obey policies, too: with the client's address, on both machines.

import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { createBalancer } from '../../../../../actors/node/routing/balancer.ts';
import { createForwarder } from '../../../../../actors/node/routing/forwarder.ts';
import type { EndpointDialers } from '../../../../../actors/node/routing/forwarder.ts';
import { createPolicyEvaluator } from '../../../../../actors/node/routing/policies/policy-evaluator.ts';
import type { Route } from '../../../../../actors/node/routing/route-table.ts';
import { ok } from '../../../../../runtime/index.ts';
import { createOwnTime } from '../../../../own-time.ts';
import { someRoute } from '../some-route.ts';
import { outsider, people } from './policy-cases.ts';
import { createPolicyCluster } from './policy-cluster.ts';

const podsOf = (namespace: string): typeof people =>
  people.filter((person) => person.namespace === namespace);

const routeTo = (pods: typeof people): Route =>
  someRoute({
    namespace: 'x',
    endpoints: pods.map(({ uid }) => ({ node: 'there', podUid: uid, port: 80 })),
  });

describe('connections through a proxy listener', () => {
  /** What is reached, as `pod UID for CLIENT`, and addresses. */
  let reached: string[];
  const reach = (policies: Parameters<typeof createPolicyCluster>[0]): EndpointDialers => ({
    streams: {
      connect: async (target, _port, client) => {
        reached.push(`${target.uid} for ${client}`);
        return ok(new PassThrough());
      },
    },
    dial: async (host) => {
      reached.push(host);
      return ok(new PassThrough());
    },
    policyEvaluator: createPolicyEvaluator(createPolicyCluster(policies).view, 'here'),
  });
  const connect = async (
    on: EndpointDialers,
    client: string,
    route: Route,
  ): Promise<readonly string[]> => {
    reached = [];
    const forwarder = createForwarder(on, createBalancer(), createOwnTime());
    await forwarder.accept(route, new PassThrough(), client);
    return reached;
  };
  const [closed, friend] = people as [(typeof people)[0], (typeof people)[0]];

  it('go to a pod that admits the client, and identify the client to its peer', async () => {
    const on = reach([
      {
        metadata: { namespace: 'x', name: 'a' },
        spec: { podSelector: { matchLabels: { pod: 'a' } } },
      },
    ]);
    const client = outsider.address;
    assert.deepEqual(await connect(on, client, routeTo([closed, friend])), [
      `${friend.uid} for ${client}`,
    ]);
    assert.deepEqual(await connect(on, '127.0.0.1', routeTo([closed])), [
      `${closed.uid} for 127.0.0.1`,
    ]);
  });

  it('do not leave for an address outside when the client may not', async () => {
    const on = reach([
      {
        metadata: { namespace: 'x', name: 'a' },
        spec: { podSelector: { matchLabels: { pod: 'a' } }, policyTypes: ['Egress'] },
      },
    ]);
    const outside = { ...routeTo([]), endpoints: [{ address: outsider.address, port: 443 }] };
    assert.deepEqual(await connect(on, closed.address, routeTo(podsOf('y'))), []);
    assert.deepEqual(await connect(on, closed.address, outside), []);
    assert.deepEqual(await connect(on, friend.address, outside), [outsider.address]);
  });
});
