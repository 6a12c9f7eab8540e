// Runs on a machine with its own kernel, and performs the operations on volume replicas that a test requests through
// files.

import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { createDrbdDevices } from '../../../actors/node/storage/drbd/drbd-devices.ts';
import { run } from '../../../actors/node/storage/drbd/replica-files.ts';
import type { ReplicaDevices } from '../../../actors/node/storage/drbd/replica-devices.ts';

const LOOK_MS = 20;
const [data = '', address = '', place = ''] = process.argv.slice(2);
const devices = createDrbdDevices({
  directory: join(data.replace('--data=', ''), 'copies'),
  address: () => address,
});

type Call = Exclude<keyof ReplicaDevices, 'address'> | 'run';

const calls: Readonly<Record<Call, (...words: never[]) => Promise<unknown>>> = {
  ...devices,
  trash: devices.trash.list,
  run,
};

/** Maps and errors as JSON. */
const plain = (_key: string, value: unknown): unknown => {
  if (value instanceof Map) return Object.fromEntries(value);
  if (value instanceof Set) return [...value];
  return value instanceof Error ? { message: value.message } : value;
};

for (let serial = 0; ; serial++) {
  const question = join(place, `ask-${serial}`);
  while (!existsSync(question)) await wait(LOOK_MS);
  const [call, ...words] = JSON.parse(readFileSync(question, 'utf8')) as [Call, ...never[]];
  const answer = join(place, `answer-${serial}`);
  writeFileSync(`${answer}.part`, JSON.stringify({ value: await calls[call](...words) }, plain));
  renameSync(`${answer}.part`, answer);
}
