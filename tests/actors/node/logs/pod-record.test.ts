// Logs and Events are kept under the uid of their namespace, which is what searches ask for.

import assert from 'node:assert/strict';
import { recordOfEvents, recordOfPod } from '../../../../actors/node/logs/pod-record.ts';
import type { ObjectView } from '../../../../actors/objects/objects.ts';

const viewWith = (uid: string) => ({ get: () => ({ metadata: { uid } }) }) as unknown as ObjectView;

describe('a new namespace of an old name', () => {
  it('has logs and Events apart from the old one', () => {
    const pod = { metadata: { name: 'web-0', namespace: 'shop', uid: 'pod' } };
    for (const uid of ['old', 'new']) {
      assert.equal(recordOfPod(pod, viewWith(uid)).namespaceUid, uid);
      const events = recordOfEvents('shop', viewWith(uid));
      assert.deepEqual([events.uid, events.namespaceUid], [`events-${uid}`, uid]);
    }
  });
});
