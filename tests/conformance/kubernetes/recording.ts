// Stores the real server's responses, so that every test run can compare Skein with them without that server.

import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { Facts } from './facts.ts';
import type { Scenario } from './question.ts';

export interface Recorded extends Scenario {
  readonly answers: readonly Facts[];
}

const file = resolve('tests/conformance/kubernetes/recorded.jsonl.gz');

/** One scenario a line. */
export function readRecording(): readonly Recorded[] {
  const lines = gunzipSync(readFileSync(file)).toString().trimEnd().split('\n');
  return lines.map((line) => JSON.parse(line) as Recorded);
}

export function writeRecording(scenarios: readonly Recorded[]): void {
  const text = scenarios.map((one) => `${JSON.stringify(one)}\n`).join('');
  writeFileSync(file, gzipSync(text, { level: 9 }));
}

/** They go before the existing recordings, because they were recorded on their own. */
export function addToRecording(scenarios: readonly Recorded[]): void {
  const added = new Set(scenarios.map(({ name }) => name));
  writeRecording([...scenarios, ...readRecording().filter(({ name }) => !added.has(name))]);
}
