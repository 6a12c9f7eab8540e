// Which servers are asked for names outside of the cluster, on machines of all sorts.

import assert from 'node:assert/strict';
import { upstreamServers } from '../../../../../actors/node/routing/dns/upstream-servers.ts';

const OWN = '10.96.0.10';
const STUB = '127.0.0.53';

describe('the upstream DNS servers', () => {
  const table: readonly (readonly [
    string,
    readonly string[],
    readonly string[],
    readonly string[],
  ])[] = [
    ['are those of the machine', ['192.0.2.1', '192.0.2.2'], [], ['192.0.2.1', '192.0.2.2']],
    ['are never the cluster’s own', [OWN, '192.0.2.1'], [], ['192.0.2.1']],
    [
      'are a resolver on the machine, and those behind it',
      [STUB],
      ['192.0.2.1'],
      [STUB, '192.0.2.1'],
    ],
    [
      'are only those behind it when it asks the cluster',
      [STUB],
      [OWN, '192.0.2.1'],
      ['192.0.2.1'],
    ],
    ['are not those of a resolver that nobody uses', ['192.0.2.9'], ['192.0.2.1'], ['192.0.2.9']],
  ];
  for (const [what, used, behind, expected] of table) {
    it(what, () => assert.deepEqual(upstreamServers({ used, behind }, OWN), expected));
  }
});
