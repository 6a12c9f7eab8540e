// JSONPath expressions of printer columns.

import assert from 'node:assert/strict';
import { parseJsonPath } from '../../../../actors/kinds/custom/json-path.ts';

const object = {
  metadata: { annotations: { 'a.b/c': 'x' } },
  list: [
    { type: 'Ready', status: 'True', n: 1 },
    { type: 'Seen', status: 'False', n: 2 },
  ],
};

describe('the path of a column', () => {
  it('finds fields, items, and items with a value', () => {
    const cases: readonly (readonly [string, readonly unknown[]])[] = [
      ['.list[0].type', ['Ready']],
      ['.list[-1].n', [2]],
      ['.list[*].n', [1, 2]],
      ['.list[0:1].n', [1]],
      ['.list[?(@.type=="Seen")].status', ['False']],
      [`.list[?(@.type == 'Ready')].status`, ['True']],
      ['.list[?(@.n>1)].type', ['Seen']],
      [`.metadata.annotations['a.b/c']`, ['x']],
      [String.raw`.metadata.annotations.a\.b/c`, ['x']],
      ['.nothing.here', []],
      ['.constructor', []],
    ];
    for (const [path, expected] of cases) assert.deepEqual(parseJsonPath(path)?.(object), expected);
  });

  it('is not understood when it is no path', () => {
    for (const path of ['.a[', '.a[?(1)]', '.a]b']) assert.equal(parseJsonPath(path), undefined);
  });
});
