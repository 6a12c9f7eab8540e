// What `npm start` says about pods that do not become ready.

import assert from 'node:assert/strict';
import type { Stored } from '../../actors/index.ts';
import { podProblems } from '../../cli/machines/demo/pod-problems.ts';

describe("the problems of the demo's pods", () => {
  it('are the last exit of a container, or else its warnings, each once', () => {
    const status = {
      containerStatuses: [{ lastState: { terminated: { exitCode: 128, message: 'no node' } } }],
    };
    const pods = [
      { metadata: { uid: 'a' }, status },
      { metadata: { uid: 'b' }, status },
      { metadata: { uid: 'pending' } },
      { metadata: { uid: 'ready' }, status: { containerStatuses: [{ ready: true }] } },
    ] as Stored<'Pod'>[];
    const events = ['pending', 'ready', 'gone'].map((uid) => ({
      type: 'Warning',
      message: `about ${uid}`,
      involvedObject: { uid },
    })) as Stored<'Event'>[];
    assert.deepEqual(podProblems(pods, events), ['no node', 'about pending']);
  });
});
