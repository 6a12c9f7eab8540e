// The watchdog's thread in a real process, with short limits.

import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { openCrashRecord } from '../../../../../actors/peer/host/crash-record.ts';
import type { HangLimits } from '../../../../../actors/peer/host/watchdog/hang-detection.ts';
import { needsLinux } from '../../../../skip-because.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

const LIMITS: HangLimits = { intervalMs: 20, cpuMs: 500, cpuMsPerGib: 0, blockedSamples: 25 };

describe('the watchdog', () => {
  let directory: string;
  let errorPath: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-watchdog-'));
    errorPath = join(directory, 'run.json.error');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  /** Runs `work` in a watched process, after its first heartbeats. */
  function watch(work: string): ChildProcess {
    const script = `
      import(${JSON.stringify(resolve('dist/actors/peer/host/watchdog/watchdog.js'))}).then((module) => {
        module.startWatchdog(${JSON.stringify(directory)}, console, ${JSON.stringify(LIMITS)});
        process.once('worker', (worker) => worker.once('online', function planted() { ${work} }));
        process.stdin.resume();
      });`;
    return spawn(process.execPath, ['-e', script]);
  }

  async function expectKill(child: ChildProcess, stack: RegExp): Promise<void> {
    const [log, [, signal]] = await Promise.all([text(child.stderr!), once(child, 'exit')]);
    assert.equal(signal, 'SIGKILL', log);
    assert.match((JSON.parse(log) as { stack: string }).stack, stack);
    assert.match(readFileSync(errorPath, 'utf8'), /^the main thread hung in /);
  }

  it('logs the stack of an endless loop, records it, and kills the process', () =>
    expectKill(watch('for (;;);'), /CPU time in one turn\n +at planted /));

  it('leads to safe mode at the third hang in a row', async () => {
    const { clock } = createSimulation(1).peer('one');
    const path = join(directory, 'run.json');
    writeFileSync(path, JSON.stringify({ phase: 'ready', crashes: 2 }));
    await once(watch('for (;;);'), 'exit');
    const record = openCrashRecord(path, clock);
    record.close();
    assert.match(record.safeMode?.cause ?? '', /^with: the main thread hung in planted /);
  });

  it('ends a loop that only awaits promises, which never lets the event loop turn', () =>
    expectKill(watch('(async function spin() { for (;;) await 0; })();'), /at spin /));

  it('ends a thread that sleeps without end', async function () {
    needsLinux(this);
    const sleep = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);';
    await expectKill(watch(sleep), /blocked for [^]*at planted /);
  });

  it('leaves a process alone that was paused for longer than every limit', async () => {
    const child = watch("console.log('watched');");
    await once(child.stdout!, 'data');
    // The pauses are the subject: each is longer than the limits, and in between the watchdog takes samples.
    for (let pauses = 0; pauses < 2; pauses++) {
      child.kill('SIGSTOP');
      await delay(2 * LIMITS.cpuMs);
      child.kill('SIGCONT');
      await delay(5 * LIMITS.intervalMs);
    }
    child.stdin!.end();
    assert.deepEqual(await once(child, 'exit'), [0, null]);
    assert.equal(existsSync(errorPath), false);
  });
});
