// `skein why pod/NAME --from POD` names the network policies that keep two pods apart.

import assert from 'node:assert/strict';
import { explanations } from '../../actors/resources/scheduling/explanation-resource.ts';
import { createSystemClock } from '../../runtime/index.ts';
import { createPolicyCluster } from '../actors/node/routing/policies/policy-cluster.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

describe('a connection between pods', () => {
  let api: ApiServer;
  before(async () => {
    const cluster = createPolicyCluster([
      {
        metadata: { namespace: 'x', name: 'closed' },
        spec: {
          podSelector: { matchLabels: { pod: 'a' } },
          policyTypes: ['Ingress', 'Egress'],
          ingress: [{ ports: [{ port: 'web' }] }],
        },
      },
    ]);
    const parts = {
      store: cluster.store,
      objects: cluster,
      mesh: { member: () => undefined, memberNamed: () => undefined },
      clock: createSystemClock(),
    };
    api = await startApiServer({ store: cluster.store, extras: [explanations(parts)] });
  });
  after(() => api.close());

  const answers: readonly (readonly [string, string])[] = [
    ['pod/a --from y/b', 'Network policies let pod y/b connect to pod x/a at 80/TCP.'],
    [
      'pod/a --from b --port 81',
      'pod x/a accepts nothing from pod x/b at 81/TCP: ingress denied by networkpolicy x/closed.',
    ],
    [
      'pod/b --from pod/a --port 53/udp',
      'pod x/a may not connect to pod x/b at 53/UDP: egress denied by networkpolicy x/closed.',
    ],
    [
      'pod/b --from 10.244.1.11 --port 81',
      'pod x/a may not connect to pod x/b at 81/TCP: egress denied by networkpolicy x/closed.',
    ],
    [
      'pod/a --from 192.0.2.1 --port 81',
      'pod x/a accepts nothing from 192.0.2.1 at 81/TCP: ingress denied by networkpolicy x/closed.',
    ],
  ];
  for (const [words, answer] of answers) {
    it(`is evaluated by skein why ${words}`, async () => {
      const { out, err } = await api.skein(['why', '-n', 'x', ...words.split(' ')]);
      assert.equal(out.trim(), answer, err);
    });
  }

  it('is evaluated only if the arguments are valid', async () => {
    const refusals: readonly (readonly [string, RegExp])[] = [
      [
        'pod/a --from nobody',
        /no pod "nobody" in namespace x: use a workload, POD, NAMESPACE\/POD/,
      ],
      ['pod/a --from b --port 99999', /"99999" is not a port: use a form such as 80 or 53\/UDP/],
      ['pod/a --port 80', /--port needs --from/],
    ];
    for (const [words, why] of refusals) {
      const { err, code } = await api.skein(['why', '-n', 'x', ...words.split(' ')]);
      assert.notEqual(code, 0);
      assert.match(err, why);
    }
  });
});
