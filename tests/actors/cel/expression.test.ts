// Expressions as their users meet them: types, values, problems, costs.

import assert from 'node:assert/strict';
import { Budget } from '../../../actors/cel/budget.ts';
import { ExpressionError } from '../../../actors/cel/expression-error.ts';
import { compileExpression, type Expression } from '../../../actors/cel/expression.ts';
import { KUBERNETES_DEVICES } from '../../../actors/cel/library/kubernetes.ts';
import { typeOfSchema } from '../../../actors/cel/schema-type.ts';
import type { Scope } from '../../../actors/cel/scope.ts';
import { BOOL, DYN, INT, objectOf, optionalOf } from '../../../actors/cel/value-type.ts';

const self = typeOfSchema(
  {
    type: 'object',
    properties: {
      replicas: { type: 'integer' },
      'max-replicas': { type: 'integer' },
      ratio: { type: 'number' },
      port: { 'x-kubernetes-int-or-string': true },
      names: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
      few: { type: 'array', maxItems: 5, items: { type: 'string', maxLength: 10 } },
      labels: { type: 'object', additionalProperties: { type: 'string' } },
      since: { type: 'string', format: 'date-time' },
    },
  },
  'self',
  true,
)!;
const scope: Scope = { variables: { self, oldSelf: self, any: DYN } };

function compiled(text: string, given: Scope = scope): Expression {
  const found = compileExpression(text, given);
  assert.ok(found.ok, found.ok ? '' : found.problem);
  return found.expression;
}

const evaluated = (text: string, variables: Readonly<Record<string, unknown>>, limit = 10_000) =>
  compiled(text).evaluate(variables, new Budget(limit));

describe('an expression', () => {
  it('reads plain JSON through its schema', () => {
    const object = {
      metadata: { name: 'a' },
      replicas: 2,
      'max-replicas': 3,
      ratio: 1,
      port: 'http',
      names: ['x', 'y'],
      labels: { 'a/b': 'c' },
      since: '2026-01-02T03:04:05Z',
    };
    const rules = [
      'self.replicas <= self.max__dash__replicas && self.metadata.name == "a"',
      'type(self.ratio) == double && type(self.port) == string',
      'self.names == ["y", "x"] && self.labels["a/b"] == "c"',
      'has(self.labels) && !has(self.few) && self.since.getFullYear() == 2026',
    ];
    for (const rule of rules) assert.equal(evaluated(rule, { self: object }), true, rule);
    const request = objectOf('Request', { count: INT });
    const own = compiled('request.count + 1', { variables: { request } });
    assert.equal(own.evaluate({ request: { count: 1 } }, new Budget(10)), 2);
  });

  it('takes a value that may be missing', () => {
    const { evaluate } = compiled('old.hasValue() ? old.value().replicas : -1', {
      variables: { old: optionalOf(self) },
    });
    const results = [null, { replicas: 2 }].map((old) => evaluate({ old }, new Budget(100)));
    assert.deepEqual(results, [-1, 2]);
  });

  it('computes a bound value once, wherever it is first used', () => {
    const text = 'cel.bind(x, [1, 2].map(a, [a].map(b, b * 2)), [7, 8].map(c, x[0][0] + c))';
    const { evaluate } = compiled(`${text} == [9, 10]`, {
      ...scope,
      libraries: KUBERNETES_DEVICES,
    });
    assert.equal(evaluate({}, new Budget(1_000)), true);
  });

  it('says where it is wrong', () => {
    const problems = {
      'self.replica > 1': "ERROR: <input>:1:5: undefined field 'replica'",
      'self.replicas > "1"': 'found no matching overload for',
      'self.replicas +': "ERROR: <input>:1:16: Syntax error: mismatched input '<EOF>'",
      'old.x': "undeclared reference to 'old' (in container '')",
      'self.replicas': 'must evaluate to bool',
    };
    for (const [text, problem] of Object.entries(problems)) {
      const found = compileExpression(text, { ...scope, result: BOOL });
      assert.ok(!found.ok && found.problem.includes(problem), JSON.stringify(found));
    }
  });

  it('says which variables it uses, but not those of macros', () => {
    const { variables } = compiled('self.names.all(any, any != oldSelf.metadata.name)');
    assert.deepEqual([...variables].toSorted(), ['oldSelf', 'self']);
  });

  it('knows its worst cost, and which missing limit makes it so', () => {
    const dear = compiled('self.names.all(one, self.few.all(two, one != two))').worstCost;
    assert.equal(dear.unlimited[0], 'self.names');
    const cheap = compiled('self.few.all(one, one.startsWith("a"))').worstCost;
    assert.deepEqual(cheap.unlimited, []);
    assert.ok(cheap.cost < 50 && dear.cost > 1_000_000);
  });

  it('calls a getter only when its variable is used', () => {
    const variables = {
      any: {
        used: 1,
        get unused(): never {
          throw new Error('nobody asked');
        },
      },
    };
    assert.equal(evaluated('any.used == 1 || any.unused == 1', variables), true);
  });

  it('fails with a message, and stops when its budget is spent', () => {
    const failing = {
      'any.b': 'no such key: b',
      '9223372036854775807 + any.one > 0': 'integer overflow',
      'any.one / (any.one - 1) == 1': 'division by zero',
      'any.list[3] == 1': 'index out of bounds: 3',
      'any.mixed.sum() == 1': 'no such overload',
    };
    const any = { one: 1, list: [1, 1, 1], mixed: [1, 'a'] };
    for (const [text, message] of Object.entries(failing)) {
      assert.throws(() => evaluated(text, { any }), new ExpressionError(message), text);
    }
    const many = { any: Array.from({ length: 1_000 }, (_, i) => i) };
    const slow = 'any.all(a, any.all(b, a + b >= 0)) || true';
    assert.throws(() => evaluated(slow, many), /cost limit exceeded/);
  });
});
