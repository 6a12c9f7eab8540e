// Measures how long listing many pods blocks the event loop. Only the API server runs, and the client is in another
// thread.

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { ADMIN_TOKEN } from '../../actors/api/api-fixture.ts';
import { createHttpsFixture } from '../../actors/api/http/https-fixture.ts';
import { median } from '../consensus/contender.ts';
import { listed, pod, podName } from './loads.ts';

const lists = 20;
const path = '/api/v1/namespaces/default/pods';

/** Sends a request for each message, and reports when it has the whole response. */
const client = `
  const { parentPort, workerData } = require('node:worker_threads');
  const { Agent, get } = require('node:https');
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false });
  parentPort.on('message', () => get({ ...workerData, agent }, (response) => {
    response.resume().on('end', () => parentPort.postMessage(response.statusCode));
  }));`;

/**
 * The longest event loop turn of each list, in the thread's CPU time, so that preemption by other work does not count.
 */
export interface Hold {
  readonly medianMs: number;
  readonly mostMs: number;
}

export async function measureHold(): Promise<Hold> {
  const { fixture, server } = await createHttpsFixture();
  for (let at = 0; at < listed; at++) await fixture.ask('POST', path, pod(podName(at)));
  const headers = { authorization: `Bearer ${ADMIN_TOKEN}` };
  const workerData = { host: '127.0.0.1', port: server.port, path, headers };
  const worker = new Worker(client, { eval: true, workerData });
  const longest: number[] = [];
  for (let turn = 0; turn < lists; turn++) {
    const answered = once(worker, 'message');
    worker.postMessage('list', []);
    longest.push(await longestTurn(answered));
  }
  await worker.terminate();
  await server.close(0);
  return { medianMs: median(longest), mostMs: Math.max(...longest) };
}

/** Of the main thread. */
function coreMs(): number {
  const text = readFileSync(`/proc/self/task/${process.pid}/schedstat`, 'utf8');
  return Number(text.split(' ', 1)[0]) / 1e6;
}

/** The longest time between two polls of the event loop until `done`. */
async function longestTurn(done: Promise<unknown>): Promise<number> {
  let isDone = false;
  void done.then(() => (isDone = true));
  let longestMs = 0;
  let lastMs = coreMs();
  while (!isDone) {
    await new Promise((next) => setImmediate(next));
    const nowMs = coreMs();
    longestMs = Math.max(longestMs, nowMs - lastMs);
    lastMs = nowMs;
  }
  return longestMs;
}
