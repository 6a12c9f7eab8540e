// Settings of the zone's networks: what a zone without any has, and where API and DNS are in any range.

import assert from 'node:assert/strict';
import {
  apiAddressOf,
  dnsAddressOf,
  networkKey,
  networkOf,
} from '../../../../actors/objects/routing/zone-network.ts';
import { createMemoryStore } from '../memory-store.ts';

describe('the settings of a zone’s networks', () => {
  const addressesIn = (record: object | undefined) => {
    const { view, apply } = createMemoryStore();
    if (record !== undefined) {
      const value = JSON.stringify(record);
      apply({ compare: [], success: [{ type: 'put', key: networkKey, value }] });
    }
    const network = networkOf(view);
    return [apiAddressOf(network), dnsAddressOf(network), network.pods.join()];
  };

  it('are those of the first release if they were never set', () => {
    assert.deepEqual(addressesIn(undefined), ['10.96.0.1', '10.96.0.10', '10.244.0.0/16']);
  });

  it('say where the API and DNS are', () => {
    const cases = [
      ['172.20.255.240/20', '172.20.240.1', '172.20.240.10'],
      ['fd00:96::/108', 'fd00:96::1', 'fd00:96::a'],
    ] as const;
    for (const [range, api, dns] of cases) {
      assert.deepEqual(addressesIn({ services: [range] }).slice(0, 2), [api, dns]);
    }
  });
});
