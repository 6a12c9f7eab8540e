// Controllers delete pods as clients do.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { SINGLE_WRITER } from '../../../../actors/kinds/pod/single-writer.ts';
import { podDeletion } from '../../../../actors/objects/containers/pod-deletion.ts';

const pod = (spec: Partial<Pod['spec']>, metadata: Pod['metadata'] = {}): Pod => ({
  metadata: { name: 'a', namespace: 'default', ...metadata },
  spec: { containers: [], ...spec },
});
const outcome = (of: Pod) => {
  const { type, object } = podDeletion(of, 0);
  return [type, object.metadata?.deletionGracePeriodSeconds];
};

describe('the pod that a controller deletes', () => {
  it('gets its grace period', () => {
    assert.deepEqual(outcome(pod({ nodeName: 'one' })), ['update', 30]);
    const patient = pod({ nodeName: 'one', terminationGracePeriodSeconds: 90 });
    assert.deepEqual(outcome(patient), ['update', 90]);
  });

  it('is gone at once if its grace period is zero, or it runs nowhere', () => {
    const hasty = { nodeName: 'one', terminationGracePeriodSeconds: 0 };
    assert.deepEqual(outcome(pod(hasty)), ['delete', undefined]);
    assert.deepEqual(outcome(pod({})), ['delete', undefined]);
    assert.deepEqual(outcome(pod(hasty, { finalizers: ['example.com/held'] })), ['update', 0]);
  });

  it('is only marked when its successor must wait for its end', () => {
    const writer = pod(
      { nodeName: 'one', terminationGracePeriodSeconds: 0 },
      { annotations: { [SINGLE_WRITER]: 'true' } },
    );
    assert.deepEqual(outcome(writer), ['update', 1]);
  });
});
