// A registration directory without sockets is watched, and not polled every second.

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openPluginDirectory } from '../../../../../actors/node/containers/devices/plugins/plugin-directory.ts';
import type { Clock } from '../../../../../runtime/index.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

describe('an empty registration directory', () => {
  it('is read once a minute, and within a second of a change', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-registry-'));
    const timers = new EventEmitter();
    const clock: Clock = {
      monotonicMs: () => 0,
      wallMs: () => 0,
      setTimer: (delayMs, fire) => {
        timers.emit('set', delayMs, fire);
        return { cancel: () => undefined };
      },
    };
    const nextTimer = (): Promise<[number, () => void]> =>
      once(timers, 'set') as Promise<[number, () => void]>;
    const plugins = openPluginDirectory(directory, clock, createRingLogger(clock));
    try {
      const [, poll] = await nextTimer();
      poll();
      assert.equal((await nextTimer())[0], 60_000);
      writeFileSync(join(directory, 'driver.sock'), '');
      assert.ok((await nextTimer())[0] <= 1_000);
    } finally {
      plugins.close();
      rmSync(directory, { recursive: true });
    }
  });
});
