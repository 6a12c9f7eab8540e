// What `skein why URL` says about a published port at a floating or reserved address.

import assert from 'node:assert/strict';
import { FURTHER_KEY } from '../../../../actors/objects/routing/further-addresses.ts';
import { networkKey } from '../../../../actors/objects/routing/zone-network.ts';
import type { CauseFinder } from '../../../../actors/zone/health/root-causes.ts';
import type { Observations } from '../../../../actors/zone/health/symptoms/symptom.ts';
import { urlSymptoms } from '../../../../actors/zone/health/url-symptoms.ts';
import { recordsOf, viewOf } from '../../objects/view-of.ts';

const PUBLISH = 'skein network set --publish-on all';

const view = viewOf([
  {
    kind: 'Node',
    object: {
      metadata: { name: 'm1', annotations: { [FURTHER_KEY]: '10.0.0.100' } },
      status: {
        addresses: [
          { type: 'InternalIP', address: '10.0.0.1' },
          { type: 'ExternalIP', address: '203.0.113.1' },
        ],
      },
    },
  },
  {
    kind: 'Service',
    object: {
      metadata: { namespace: 'shop', name: 'web' },
      spec: { type: 'LoadBalancer', ports: [{ port: 8080, nodePort: 30_080 }] },
      status: { loadBalancer: { ingress: [{ ip: '203.0.113.1' }] } },
    },
  },
]);

/** The rule of the one symptom, followed by the commands of its remedies. */
function explain(host: string, records: Readonly<Record<string, unknown>>): readonly unknown[] {
  const routes = (): unknown => ({ doors: [], hosts: [] });
  const seen = { view, records: recordsOf(records), routes } as unknown as Observations;
  const finder = { symptomsOf: () => [] } as unknown as CauseFinder;
  return urlSymptoms(new URL(`http://${host}`), '', seen, finder, undefined).flatMap(
    ({ rule, remedies }) => [rule, ...remedies.map(({ command }) => command)],
  );
}

describe('the URL of a published port', () => {
  it('at a floating address leads to the setting', () => {
    for (const host of ['10.0.0.100:8080', '10.0.0.100:30080']) {
      assert.deepEqual(explain(host, {}), ['not-published', PUBLISH]);
      assert.deepEqual(explain(host, { [networkKey]: { publishOn: 'all' } }), ['url-path']);
    }
  });

  it('at a reserved address names the setting, since packets may arrive at an anchor address', () => {
    assert.deepEqual(explain('203.0.113.1:8080', {}), ['url-path', PUBLISH]);
  });

  it("at the Node's address, or at that of no machine, does not", () => {
    assert.deepEqual(explain('10.0.0.1:30080', {}), ['url-path']);
    assert.equal(explain('10.0.0.101:8080', {})[0], 'no-route');
  });
});
