// What a durable write, a worker thread and waking up cost in Node, without any peer.

import { createCipheriv, randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { crc32c } from '../../../consensus/log/crc32c.ts';
import { nodeDisk } from '../../../consensus/index.ts';
import { median } from '../consensus/contender.ts';

/** About what one put takes in the log and on the wire. */
const entry = randomBytes(400);
const TIMES = 3_000;

async function tookUs(work: () => unknown): Promise<number> {
  const beganMs = performance.now();
  await work();
  return (performance.now() - beganMs) * 1_000;
}

async function medianUs(work: (at: number) => Promise<readonly number[]>): Promise<number> {
  const all: number[] = [];
  for (let at = 0; at < TIMES; at++) all.push(...(await work(at)));
  return Number(median(all).toFixed(1));
}

/** In the benchmarks, four peers write each entry to the same disk at the same moment. */
export async function measureDisk(directory: string): Promise<unknown> {
  const disk = nodeDisk();
  const writersUs = async (count: number): Promise<number> => {
    const files = await Promise.all(
      Array.from({ length: count }, async (_, at) => {
        const path = `${directory}/${at}-of-${count}`;
        await disk.preallocate(path, TIMES * entry.length);
        return disk.open(path, 'write-through');
      }),
    );
    const us = await medianUs((at) =>
      Promise.all(files.map((file) => tookUs(() => file.write(at * entry.length, entry)))),
    );
    await Promise.all(files.map((file) => file.close()));
    return us;
  };
  return { aloneUs: await writersUs(1), fourAtOnceUs: await writersUs(4) };
}

const ECHO = `const { parentPort } = require('node:worker_threads');
parentPort.on('message', (bytes) => parentPort.postMessage(bytes));`;

/** The round trip to an idle worker thread, compared with the work that it could take over. */
export async function measureWorker(): Promise<unknown> {
  const worker = new Worker(ECHO, { eval: true });
  const key = randomBytes(32);
  const nonce = Buffer.alloc(12);
  const eachUs = (work: () => unknown): Promise<number> =>
    medianUs(async () => [await tookUs(work)]);
  const figures = {
    thereAndBackUs: await eachUs(() => {
      worker.postMessage(entry, []);
      return once(worker, 'message');
    }),
    sealUs: await eachUs(() => {
      const cipher = createCipheriv('chacha20-poly1305', key, nonce, { authTagLength: 16 });
      return [cipher.update(entry), cipher.final(), cipher.getAuthTag()];
    }),
    checksumUs: await eachUs(() => crc32c(entry)),
  };
  await worker.terminate();
  return figures;
}

/** How often an idle non-voting peer wakes up: for Raft ticks, probes and their acks, and heartbeats. */
const WAKE_UPS_A_SECOND = 25;
const WATCH_SECONDS = 20;

/** Every other time this process sends itself a datagram. */
export async function measureWakeUps(): Promise<unknown> {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  await once(socket, 'listening');
  const before = process.cpuUsage();
  for (let at = 0; at < WATCH_SECONDS * WAKE_UPS_A_SECOND; at++) {
    await delay(1_000 / WAKE_UPS_A_SECOND);
    if (at % 2 === 0) socket.send(entry, socket.address().port, '127.0.0.1');
  }
  const { user, system } = process.cpuUsage(before);
  socket.close();
  return { cpuPercent: Number(((user + system) / WATCH_SECONDS / 10_000).toFixed(2)) };
}
