// Any CEL expression on any object is evaluated or rejected in bounded time.

import * as fc from 'fast-check';
import assert from 'node:assert/strict';
import { Budget } from '../../../actors/cel/budget.ts';
import { ExpressionError } from '../../../actors/cel/expression-error.ts';
import { compileExpression } from '../../../actors/cel/expression.ts';
import { KUBERNETES_DEVICES } from '../../../actors/cel/library/kubernetes.ts';
import { typeOfSchema } from '../../../actors/cel/schema-type.ts';
import { DYN } from '../../../actors/cel/value-type.ts';

const self = typeOfSchema(
  {
    type: 'object',
    properties: {
      n: { type: 'integer' },
      s: { type: 'string' },
      list: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' },
      map: { type: 'object', additionalProperties: { type: 'number' } },
      at: { type: 'string', format: 'date-time' },
    },
  },
  'self',
)!;
const scope = { variables: { self, any: DYN }, libraries: KUBERNETES_DEVICES };
const BUDGET = 20_000;

/** By the number of their arguments, a method's own value included. */
const functions = new Map<number, string[]>();
for (const { name, isMember, parameters } of KUBERNETES_DEVICES.flatMap((one) => one.overloads())) {
  if (!/^[a-z]/i.test(name)) continue;
  const same = functions.get(parameters.length) ?? [];
  functions.set(parameters.length, [...same, isMember ? `.${name}` : name]);
}

const atoms =
  'self self.n self.s self.list self.map self.at any any.a x 0 -1 2u 1.5 9223372036854775807 "a" "" b"a" null true int ' +
  '[] [1,2] ["a"] {} {"a":1} optional.none() duration("1h") quantity("1")';
const atom = fc.constantFrom(...atoms.split(' '));

const { expression } = fc.letrec<{ expression: string }>((tie) => {
  const part = tie('expression');
  const called = fc
    .constantFrom(
      ...[...functions].flatMap(([count, names]) => names.map((name) => [count, name] as const)),
    )
    .chain(([count, name]) =>
      fc.tuple(...Array.from({ length: count }, () => part)).map((args) => {
        const [first = '', ...rest] = args;
        return name.startsWith('.')
          ? `${first}${name}(${rest.join(', ')})`
          : `${name}(${args.join(', ')})`;
      }),
    );
  const operator = fc.constantFrom('+', '-', '*', '/', '%', '==', '<', '>=', 'in', '&&', '||');
  const loop = fc.constantFrom('all', 'exists', 'exists_one', 'filter', 'map', 'sortBy', 'optMap');
  return {
    expression: fc.oneof(
      { maxDepth: 4, depthIdentifier: 'expression' },
      atom,
      called,
      fc.tuple(part, operator, part).map(([one, sign, two]) => `(${one} ${sign} ${two})`),
      fc.tuple(part, part, part).map(([one, two, three]) => `(${one} ? ${two} : ${three})`),
      fc.tuple(part, loop, part).map(([range, name, body]) => `${range}.${name}(x, ${body})`),
      fc.tuple(part, part).map(([one, two]) => `${one}[${two}]`),
      fc.tuple(part, part).map(([one, two]) => `[${one}, ${two}]`),
      part.map((one) => `${one}.?a`),
    ),
  };
});

describe('an expression never breaks', () => {
  it('what compiles it, whatever it is made of', async () => {
    const signs = Array.from('()[]{}.,:?!-+*/%<>=&|"\'`\\\n 0x1e9u_aé');
    const sign = fc.constantFrom(...signs, 'in', 'has(');
    await fc.assert(
      fc.property(fc.array(sign, { maxLength: 30 }), (parts) => {
        compileExpression(parts.join(''), scope);
      }),
      { numRuns: 2_000 },
    );
  });

  it('what evaluates it, whatever the object holds', async () => {
    const junk = fc.jsonValue({ maxDepth: 3 });
    const object = fc.record({ n: junk, s: junk, list: junk, map: junk, at: junk });
    let count = 0;
    await fc.assert(
      fc.property(expression, object, junk, (text, given, any) => {
        const compiled = compileExpression(text, scope);
        if (!compiled.ok) return;
        count++;
        const budget = new Budget(BUDGET);
        try {
          compiled.expression.evaluate({ self: given, any }, budget);
        } catch (error) {
          if (!(error instanceof ExpressionError)) throw error;
        }
      }),
      { numRuns: 5_000 },
    );
    assert.ok(count > 500, `only ${count} expressions compiled`);
  });

  it('the stack, however deep it is', () => {
    const deep = [
      `${'('.repeat(10_000)}1`,
      `${'['.repeat(10_000)}1`,
      `1${' + 1'.repeat(10_000)}`,
      `any${'.a'.repeat(10_000)}`,
      `${'!('.repeat(10_000)}true`,
      `${'true ? 1 : '.repeat(10_000)}1`,
    ];
    for (const text of deep) assert.equal(compileExpression(text, scope).ok, false);
    assert.ok(compileExpression(`true${' || true'.repeat(10_000)}`, scope).ok);
    const long = compileExpression(`1${' + 1'.repeat(900)}`, scope);
    assert.ok(long.ok);
    assert.equal(long.expression.evaluate({}, new Budget(BUDGET)), 901);
  });
});
