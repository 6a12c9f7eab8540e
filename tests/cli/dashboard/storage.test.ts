// Where the data of claims is, and the state of its replication.

import { deepEqual } from 'node:assert/strict';
import type { Claim, Volume } from '../../../cli/dashboard/storage.ts';
import { claimRows, claimsOnlyOn } from '../../../cli/dashboard/storage.ts';

const claim = (name: string, status?: string): Claim => ({
  metadata: { name, namespace: 'shop' },
  spec: { volumeName: name },
  status: {
    conditions:
      status === undefined ? [] : [{ type: 'skein.dev/Replicated', status, message: 'b is down' }],
  },
});

const volume = (name: string, ...values: readonly string[]): Volume => ({
  metadata: { name },
  spec: {
    claimRef: { namespace: 'shop', name },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', values }] }],
      },
    },
  },
});

const VOLUMES = [volume('local', 'b'), volume('both', 'a', 'b'), volume('half', 'a')];

describe('the claims on the dashboard', () => {
  it('show the state of their replication', () => {
    const move = {
      metadata: { name: 'shop' },
      status: { primary: 'office', claims: ['geo'], standbys: [{ zone: 'paris', lagSeconds: 4 }] },
    };
    const claims = [
      claim('local'),
      claim('both', 'True'),
      claim('half', 'False'),
      claim('geo'),
      claim('new'),
    ];
    deepEqual(
      claimRows(claims, VOLUMES, [move], []).map(({ replication }) => replication),
      [
        'Not replicated',
        '2 replicas, in sync',
        '1 of 2 replicas: b is down',
        'Primary zone office, standby paris is 4 s behind',
        '',
      ],
    );
  });

  it('are named before a drain if their data is only on that machine', () => {
    deepEqual(
      claimsOnlyOn(VOLUMES, 'b').map(({ name }) => name),
      ['local'],
    );
  });
});
