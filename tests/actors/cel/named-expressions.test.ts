// `variables.NAME`: evaluated when first named, once for each object.

import assert from 'node:assert/strict';
import { Budget } from '../../../actors/cel/budget.ts';
import { compileExpression } from '../../../actors/cel/expression.ts';
import { nameExpressions } from '../../../actors/cel/named-expressions.ts';
import { DYN } from '../../../actors/cel/value-type.ts';

const named = nameExpressions(
  [
    { name: 'names', expression: 'object.spec.containers.map(c, c.name)' },
    { name: 'first', expression: 'variables.names[0]' },
    { name: 'missing', expression: 'object.nothing' },
    { name: 'wrong', expression: 'nobody' },
  ],
  { variables: { object: DYN } },
);

function evaluated(text: string, object: unknown, budget = new Budget(1_000)): unknown {
  const compiled = compileExpression(text, named.scope);
  assert.ok(compiled.ok, compiled.ok ? '' : compiled.problem);
  return compiled.expression.evaluate(named.bind({ object }, budget), budget);
}

describe('named expressions', () => {
  const object = { spec: { containers: [{ name: 'a' }, { name: 'b' }] } };

  it('use each other, and have types', () => {
    assert.equal(evaluated("variables.first + 'x'", object), 'ax');
    assert.deepEqual(
      named.compiled.map(({ ok }) => ok),
      [true, true, true, false],
    );
    const refused = compileExpression('variables.names + 1', named.scope);
    assert.ok(!refused.ok && refused.problem.includes("'(list(dyn), int)'"));
  });

  it('cost once, however often they are named', () => {
    const [once, thrice] = [new Budget(1_000), new Budget(1_000)];
    evaluated('variables.names.size() > 0', object, once);
    evaluated('[1, 2, 3].all(x, variables.names.size() > 0)', object, thrice);
    assert.ok(thrice.spent < once.spent * 2, `${thrice.spent} against ${once.spent}`);
  });

  it('fail only when they are named', () => {
    assert.equal(evaluated('variables.first == "a" || variables.missing', object), true);
    assert.throws(
      () => evaluated('variables.missing', object),
      /^ExpressionError: composited variable "missing" fails to evaluate: no such key: nothing$/,
    );
    assert.throws(() => evaluated('variables.wrong', object), /"wrong" fails to compile/);
  });
});
