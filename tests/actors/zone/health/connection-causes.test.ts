// A container that fails on a connection to another project learns of the isolation.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { connectionCause } from '../../../../actors/zone/health/connection-causes.ts';
import type { Observations } from '../../../../actors/zone/health/symptoms/symptom.ts';
import { recordsOf, viewOf } from '../../objects/view-of.ts';

const podOf = (namespace: string, name: string): Stored<'Pod'> => ({
  metadata: {
    namespace,
    name,
    uid: name,
    labels: { app: name, 'skein.dev/compose-project': namespace },
  },
  spec: { containers: [{ name }] },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
});

function causeOf(line: string, policies: readonly string[]): string {
  const service = {
    metadata: { namespace: 'shop', name: 'db' },
    spec: { clusterIP: '10.96.0.7', clusterIPs: ['10.96.0.7'], selector: { app: 'db' } },
  };
  const view = viewOf([
    { kind: 'Pod', object: podOf('shop', 'db') },
    { kind: 'Service', object: service },
  ]);
  const seen = { view, records: recordsOf({}), refusingPolicies: () => policies };
  const owner = { kind: 'Deployment', namespace: 'blog', name: 'web' };
  const suspect = { owner, pod: podOf('blog', 'web'), container: 'web', lines: [line] };
  return JSON.stringify(connectionCause(suspect, seen as unknown as Observations) ?? {});
}

describe('a failed connection to another project', () => {
  for (const line of [
    'bash: /dev/tcp/db.shop/5432: No route to host',
    'connection to server at "db.shop.svc.cluster.local" (10.96.0.7), port 5432 failed: No route to host',
    'Error: connect EHOSTUNREACH 10.96.0.7:5432',
  ])
    it(`is put down to the isolation after "${line}"`, () => {
      assert.match(causeOf(line, ['networkpolicy shop/db']), /are dropped.*external: true/);
      assert.equal(causeOf(line, []), '{}');
    });
});
