// The program that tests run as a user would: `node PROGRAM up`.

import assert from 'node:assert/strict';
import { existsSync, statSync } from 'node:fs';
import { resolve } from 'node:path';

export const PROGRAM = resolve('dist/program/skein.js');

const writtenMs = (path: string): number => (existsSync(path) ? statSync(path).mtimeMs : 0);

assert.ok(
  writtenMs(PROGRAM) >= writtenMs('dist/.tsbuildinfo'),
  `${PROGRAM} is older than what was compiled: npm run build`,
);
