// Expressions cost what they cost in Kubernetes: at most, and for one object.

import assert from 'node:assert/strict';
import { Budget } from '../../../actors/cel/budget.ts';
import { compileExpression } from '../../../actors/cel/expression.ts';
import { typeOfSchema, type ValueSchema } from '../../../actors/cel/schema-type.ts';

const text = (limits: ValueSchema = {}): ValueSchema => ({ type: 'string', ...limits });
const list = (items: ValueSchema, limits: ValueSchema = {}): ValueSchema => ({
  type: 'array',
  items,
  ...limits,
});

const schema: ValueSchema = {
  type: 'object',
  properties: {
    n: { type: 'integer' },
    on: { type: 'boolean' },
    name: text(),
    short: text({ maxLength: 10 }),
    en: text({ enum: ['abc', 'defgh'] }),
    list: list(text()),
    few: list(text({ maxLength: 20 }), { maxItems: 5 }),
    ints: list({ type: 'integer' }, { maxItems: 10 }),
    objs: list({
      type: 'object',
      required: ['name'],
      properties: { name: text(), v: { type: 'integer' } },
    }),
    smap: { type: 'object', maxProperties: 4, additionalProperties: text({ maxLength: 6 }) },
  },
};

const object = {
  n: 3,
  on: true,
  name: 'hello',
  short: '1',
  en: 'abc',
  list: ['a', 'b'],
  few: ['x', 'y'],
  ints: [3, 1, 2],
  objs: [{ name: 'one', v: 1 }, { name: 'two' }],
  smap: { a: 'b' },
};

/** The worst cost, and that of the object above, as a Kubernetes API server of version 1.37 counts them. */
const rows: readonly (readonly [string, number, number])[] = [
  ['self.n + 1 == 4', 4, 4],
  ["self.name.startsWith('hello') && self.n > 2", 6, 6],
  ["self.few.all(x, x.matches('^[a-z]+$'))", 113, 15],
  ['self.few.all(x, self.few.exists(y, x == y))', 383, 39],
  ['self.objs.all(o, !has(o.v) || o.v > 0)', 1_935_827, 16],
  ['self.list.all(x, x.size() < 5)', 6_291_453, 15],
  ["self.few.filter(x, x != 'a').map(x, x + 'b').size() == 2", 211, 64],
  ['self.few.transformMap(i, v, v).size() == 2', 55, 13],
  ["self.short.replace('a', 'bcd').contains(self.en)", 24, 6],
  ['self.ints.max() > 2 && self.ints.sum() > 0', 26, 12],
  ['self.ints.sort() == [1, 2, 3]', 224, 32],
  ["self.smap.all(k, v, v == 'b' || v == 'c')", 31, 8],
  ['has(self.en) ? self.short == self.en : self.on', 6, 6],
  ["[self.few, self.few].all(l, l.all(x, x != ''))", 65, 41],
  ["quantity(self.short) == quantity('1')", 8, 5],
  ["sets.contains(self.few, ['x'])", 18, 5],
];

describe('the cost of an expression', () => {
  for (const [rule, worst, real] of rows) {
    it(`${rule}: at most ${worst}`, () => {
      const self = typeOfSchema(schema, 'self')!;
      const compiled = compileExpression(rule, { variables: { self } });
      assert.ok(compiled.ok, compiled.ok ? '' : compiled.problem);
      const budget = new Budget(1_000);
      compiled.expression.evaluate({ self: object }, budget);
      assert.deepEqual([compiled.expression.worstCost.cost, budget.spent], [worst, real]);
    });
  }
});
