import assert from 'node:assert/strict';
import { describe, it } from 'mocha';
import {
  encodeCri,
  type CriClient,
  type EngineListening,
} from '../../../../actors/node/containers/cri/cri-client.ts';
import { followEngine } from '../../../../actors/node/containers/cri/engine-follower.ts';
import type { EngineTable } from '../../../../actors/node/containers/cri/engine-table.ts';
import { createSystemClock, ok, SkeinError } from '../../../../runtime/index.ts';
import { createRingLogger } from '../../../runtime/simulator/ring-logger.ts';

const STOPPED = { containerId: 'c', containerEventType: 'CONTAINER_STOPPED_EVENT' };

describe('an engine that sends an exit event', () => {
  it('is polled until its status shows the exit, even if it still shows the state before the start', async () => {
    const states = ['created', 'created', 'running', 'running', 'exited'];
    const shown: string[] = [];
    let follower: ReturnType<typeof followEngine> | undefined;
    await new Promise<void>((done) => {
      const table = {
        sandboxes: { get: () => undefined },
        container: () => ({ status: { state: 'created' } }),
        stops: new Map(),
        refresh: async () => ok(undefined),
        inspect: async () => {
          const state = states[shown.length] ?? 'exited';
          shown.push(state);
          if (state === 'exited') done();
          return ok({ status: { state } });
        },
      } as unknown as EngineTable;
      const listen = ({ path, onMessage, ended }: EngineListening): (() => void) => {
        queueMicrotask(() => {
          if (path.startsWith('/runtime.v1.'))
            onMessage(encodeCri('ContainerEventResponse', STOPPED));
          else ended(new SkeinError('unsupported', 'no such call'));
        });
        return () => undefined;
      };
      const log = createRingLogger(createSystemClock());
      follower = followEngine(
        { listen } as unknown as CriClient,
        table,
        () => () => undefined,
        log,
      );
    });
    follower?.stop();
    assert.deepEqual(shown, states);
  });
});
