// Targets for wall-clock time in long scenarios. Tests only measure, and `npm run bench -- outages` enforces them.

import { ok } from 'node:assert/strict';

export const SPEED_TARGETS_VARIABLE = 'SKEIN_SPEED_TARGETS';

export function checkSpeedTarget(what: string, measuredMs: number, targetMs: number): void {
  if (process.env[SPEED_TARGETS_VARIABLE] !== '1') return;
  const text = `${what}: ${Math.round(measuredMs)} ms, and the target is ${targetMs} ms`;
  process.stdout.write(`      ${text}\n`);
  ok(measuredMs <= targetMs, text);
}
