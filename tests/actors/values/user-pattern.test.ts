// Users' regular expressions: Go's syntax, and no input that makes matching slow.

import assert from 'node:assert/strict';
import { userPattern } from '../../../actors/values/user-pattern.ts';

describe('a pattern of a user', () => {
  it('is found anywhere in a text, unless it says where', () => {
    const found = userPattern('^[a-z]+(-[a-z]+)*$');
    assert.ok(found.ok);
    assert.deepEqual(['a-b', 'a-', 'A'].map(found.test), [true, false, false]);
    const part = userPattern(String.raw`(?i)\pL{2}`);
    assert.ok(part.ok && part.test('1Äb2'));
  });

  it('takes linear time where others would take years', () => {
    const found = userPattern('^(a+)+$');
    assert.ok(found.ok);
    assert.equal(found.test(`${'a'.repeat(10_000)}b`), false);
  });

  it('is refused with a reason', () => {
    for (const [pattern, reason] of [
      ['a(', 'missing closing )'],
      ['(?=a)', 'invalid or unsupported Perl syntax'],
      ['a{1001}', 'invalid repeat count'],
    ] as const) {
      const found = userPattern(pattern);
      assert.ok(!found.ok && found.problem.includes(reason), JSON.stringify(found));
    }
  });
});
