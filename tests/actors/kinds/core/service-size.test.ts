// How much one Service may expand to, and what its source ranges admit when they cannot be read.

import assert from 'node:assert/strict';
import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { validateServiceSize } from '../../../../actors/kinds/core/service-size.ts';
import { routesOf } from '../../../../actors/node/routing/route-table.ts';
import { asStored } from '../../../stored-objects.ts';

const sized = (ports: number, addresses: number): Service => ({
  spec: {
    ports: Array.from({ length: ports }, (_, n) => ({ port: n + 1 })),
    externalIPs: Array.from({ length: addresses }, (_, n) => `198.18.${n >> 8}.${n & 255}`),
  },
});

function sourcesOf(annotation: string): readonly string[] {
  const annotations = { 'service.beta.kubernetes.io/load-balancer-source-ranges': annotation };
  const outlook = { node: 'a', isReachable: () => true, isDoubted: () => false };
  return routesOf(asStored({ metadata: { annotations }, ...sized(1, 0) }), [], outlook)[0]!.outside
    .sources;
}

describe('the size of a Service', () => {
  it('is limited to 20,000 combinations, unless it was stored with more', () => {
    assert.deepEqual(validateServiceSize(sized(100, 200)), []);
    assert.match(
      validateServiceSize(sized(100, 201))[0]!.message,
      /give 20100 combinations, and the limit is 20000/,
    );
    assert.deepEqual(validateServiceSize(sized(100, 300), sized(100, 300)), []);
    assert.equal(validateServiceSize(sized(101, 300), sized(100, 300)).length, 1);
  });
});

describe('the source ranges of a Service', () => {
  it('may be written on several lines', () => {
    assert.deepEqual(sourcesOf('192.0.2.0/24,\n\t198.51.100.0/24,\n'), [
      '192.0.2.0/24',
      '198.51.100.0/24',
    ]);
  });

  it('admit nobody if none can be read', () => {
    assert.deepEqual(sourcesOf('192.0.2.0/24;198.51.100.0/24'), ['255.255.255.255/32']);
  });
});
