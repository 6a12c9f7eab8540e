// The bundled program begins its object spreads with `...null`, so that equal objects share a hidden class in Node 20.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';

describe('the bundled program', () => {
  it('does not begin a spread with the metadata of an object, of which a peer holds many', () => {
    const script = readFileSync('dist/program/skein.script', 'utf8').replaceAll('\n', '');
    assert.ok(/\{\.\.\.null,\.\.\.\w+\.metadata,/.test(script));
    assert.equal(/\{\.\.\.\w+\.metadata,/.exec(script)?.[0], undefined);
  });
});
