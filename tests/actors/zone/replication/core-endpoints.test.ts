// Endpoints from slices: the same addresses in one object, at most a thousand.

import assert from 'node:assert/strict';
import {
  ADDRESS_LIMIT,
  endpointsOf,
} from '../../../../actors/zone/replication/endpoints/core-endpoints.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { asStored } from '../../../stored-objects.ts';

const slice = (port: number, ready: readonly string[], others: readonly string[] = []) =>
  asStored({
    addressType: 'IPv4',
    ports: [{ name: '', protocol: 'TCP', port }],
    endpoints: [
      ...ready.map((ip) => ({ addresses: [ip], conditions: { ready: true } })),
      ...others.map((ip) => ({ addresses: [ip], conditions: { ready: false } })),
    ],
  });

describe('core Endpoints', () => {
  it('join slices of the same ports, and keep those that are not ready apart', () => {
    const slices: Stored<'EndpointSlice'>[] = [
      slice(81, ['10.0.0.9']),
      slice(80, ['10.0.0.2'], ['10.0.0.3']),
      slice(80, ['10.0.0.1']),
    ];
    const expected = {
      subsets: [
        {
          addresses: [{ ip: '10.0.0.1' }, { ip: '10.0.0.2' }],
          notReadyAddresses: [{ ip: '10.0.0.3' }],
          ports: [{ port: 80, protocol: 'TCP' }],
        },
        { addresses: [{ ip: '10.0.0.9' }], ports: [{ port: 81, protocol: 'TCP' }] },
      ],
      isTruncated: false,
    };
    assert.deepEqual(endpointsOf(slices), expected);
    assert.deepEqual(endpointsOf(slices.toReversed()), expected);
  });

  it('omit terminating pods, and are empty without pods', () => {
    const ending = slice(80, [], ['10.0.0.1']);
    const endpoints = ending.endpoints.map((one) => ({
      ...one,
      conditions: { ready: false, terminating: true },
    }));
    assert.deepEqual(endpointsOf([asStored({ ...ending, endpoints })]).subsets, []);
    assert.deepEqual(endpointsOf([]).subsets, []);
  });

  it('report truncation, and prefer ready addresses', () => {
    const ips = Array.from({ length: ADDRESS_LIMIT }, (_, i) => `10.1.${i >> 8}.${i & 255}`);
    const { subsets, isTruncated } = endpointsOf([slice(80, [], ['10.0.0.1']), slice(81, ips)]);
    assert.equal(isTruncated, true);
    assert.deepEqual(
      subsets.map(({ addresses }) => addresses?.length),
      [ADDRESS_LIMIT],
    );
  });
});
