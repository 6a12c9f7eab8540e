// A JSONPath that repeats values exponentially is refused, and one that visits a large object is not.

import assert from 'node:assert/strict';
import { evaluatePath } from '../../cli/output/json-path/evaluation.ts';
import { parsePath, TemplateError } from '../../cli/output/json-path/template.ts';

describe('the cost of a JSONPath', () => {
  it('is limited for repeated recursive descents and unions', () => {
    const nested: unknown = JSON.parse(`${'['.repeat(40)}${']'.repeat(40)}`);
    for (const step of ['..', '[0,0]']) {
      assert.throws(() => evaluatePath(parsePath(step.repeat(30)), nested), TemplateError, step);
    }
  });

  it('may grow with the object', () => {
    const items = Array.from({ length: 20_000 }, (_, name) => ({ name }));
    assert.equal(evaluatePath(parsePath('..name'), { items }).length, 20_000);
  });
});
