// What a phone has to load before it sees the first page.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

const FOLDER = 'dist/program/dashboard';
const PACKED_LIMIT_BYTES = 60 * 1024;

describe('the dashboard', () => {
  it(`is at most ${PACKED_LIMIT_BYTES / 1024} KB when compressed`, () => {
    const sizes = readdirSync(FOLDER).map(
      (name) => gzipSync(readFileSync(join(FOLDER, name))).length,
    );
    const all = sizes.reduce((sum, size) => sum + size, 0);
    assert.ok(sizes.length >= 3, 'some of its files are not built');
    assert.ok(all <= PACKED_LIMIT_BYTES, `it is ${all} bytes`);
  });
});
