// When the replica of a lost machine is given up.

import { deepEqual } from 'node:assert/strict';
import { timestamp } from '../../../../actors/kinds/meta/meta.ts';
import { nameKey } from '../../../../actors/objects/node-member.ts';
import { REPLICAS_ADDRESS_KEY } from '../../../../actors/objects/storage/replicated-volumes.ts';
import { LOCAL_STORAGE_KEY } from '../../../../actors/objects/storage/volume-claims.ts';
import type { VolumeReplicas } from '../../../../actors/objects/storage/volume-replicas.ts';
import { replaceLost } from '../../../../actors/zone/storage/replicated/replica-replacement.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { recordsOf, viewOf } from '../../objects/view-of.ts';
import type { TestObject } from '../../../stored-objects.ts';

const NOW_MS = 3_600_000;

const node = (name: string, lostMs?: number): TestObject => {
  const status = lostMs === undefined ? 'True' : 'Unknown';
  const ready = { type: 'Ready', status, lastTransitionTime: timestamp(NOW_MS - (lostMs ?? 0)) };
  const annotations = { [REPLICAS_ADDRESS_KEY]: '10.0.0.1', [LOCAL_STORAGE_KEY]: '1Gi' };
  const metadata = { name, annotations };
  return { kind: 'Node', object: { metadata, status: { conditions: [ready] } } };
};

/** The machines with replicas afterwards. They were on a and b, and c has space. */
function machines(b: TestObject | 'deleted' | 'removed', current = ['a', 'b']): string[] {
  const view = viewOf([node('a'), node('c'), ...(typeof b === 'string' ? [] : [b])]);
  const records = recordsOf(b === 'removed' ? {} : { [nameKey('b')]: 'peer' });
  const copies = ['a', 'b'].map((name) => ({ node: name, id: name }));
  const replicas = {
    copies,
    current,
    isFormatted: true,
    sizeBytes: 1,
  } as unknown as VolumeReplicas;
  const moment = { nowMs: NOW_MS, random: createSeededRandom(1) };
  return replaceLost(view, records, replicas, moment).replicas.copies.map((one) => one.node);
}

describe('the replica of a lost machine', () => {
  it('is replaced after ten minutes', () => {
    deepEqual(machines(node('b', 599_000)), ['a', 'b']);
    deepEqual(machines(node('b', 600_000)), ['a', 'c']);
  });

  it('stays when its Node is deleted, and is replaced once its peer is removed', () => {
    deepEqual(machines('deleted'), ['a', 'b']);
    deepEqual(machines('removed'), ['a', 'c']);
  });

  it('stays while it is the only current one', () => {
    deepEqual(machines('removed', ['b']), ['a', 'b']);
  });
});
