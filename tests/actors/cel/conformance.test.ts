// The cases of the language's own specification, as far as they need no protobuf messages.

import type { Type } from '@bufbuild/cel-spec/cel/expr/checked_pb.js';
import type { SimpleTest } from '@bufbuild/cel-spec/cel/expr/conformance/test/simple_pb.js';
import type { Value as SpecValue } from '@bufbuild/cel-spec/cel/expr/value_pb.js';
import { getConformanceSuite } from '@bufbuild/cel-spec/testdata/tests.js';
import type { IncrementalTestSuite } from '@bufbuild/cel-spec/testdata/tests.js';
import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { Budget } from '../../../actors/cel/budget.ts';
import { areEqual } from '../../../actors/cel/equality.ts';
import { compileExpression } from '../../../actors/cel/expression.ts';
import { KUBERNETES_DEVICES } from '../../../actors/cel/library/kubernetes.ts';
import type { Library } from '../../../actors/cel/library/library.ts';
import { compiledInPlace } from '../../../actors/cel/library/signature.ts';
import {
  BOOL,
  BYTES,
  DOUBLE,
  DURATION,
  DYN,
  INT,
  listOf,
  mapOf,
  NULL,
  opaque,
  STRING,
  TIMESTAMP,
  typeText,
  UINT,
  type ValueType,
} from '../../../actors/cel/value-type.ts';
import { Double, Entries, intOf, List, TypeValue, Uint } from '../../../actors/cel/values.ts';
import type { Value } from '../../../actors/cel/values.ts';

/** What Kubernetes does not have, and so Skein neither. */
const absent: Readonly<Record<string, string>> = {
  block_ext: 'cel.block() is only written by programs',
  encoders_ext: 'Kubernetes has no base64 functions',
  math_ext: 'Kubernetes has no math functions',
};

/** Cases that do not pass, with the reason. */
const different: readonly (readonly [RegExp, string])[] = [
  [
    /format\/.*(scientific notation|(NaN|infinity) support|list support|map support|for (lists|maps)$)/,
    'Kubernetes has an older form of format(), which writes these in another way',
  ],
  [/indexof_out_of_range/, 'cel-go says -1 where the specification wants an error'],
];

const PRIMITIVES = [DYN, BOOL, INT, UINT, DOUBLE, STRING, BYTES];

function typeOf({ typeKind }: Type): ValueType {
  switch (typeKind.case) {
    case 'primitive':
      return PRIMITIVES[typeKind.value]!;
    case 'null':
      return NULL;
    case 'listType':
      return listOf(typeOf(typeKind.value.elemType!));
    case 'mapType':
      return mapOf(typeOf(typeKind.value.keyType!), typeOf(typeKind.value.valueType!));
    case 'wellKnown':
      return [DYN, DYN, TIMESTAMP, DURATION][typeKind.value]!;
    case 'abstractType':
      return opaque(typeKind.value.name, ...typeKind.value.parameterTypes.map(typeOf));
    case 'typeParam':
      return { kind: 'parameter', name: typeKind.value };
    case 'type':
      return { kind: 'type', of: typeOf(typeKind.value) };
    default:
      return DYN;
  }
}

function valueOf({ kind }: SpecValue): Value {
  switch (kind.case) {
    case 'int64Value':
      return intOf(kind.value);
    case 'uint64Value':
      return new Uint(kind.value);
    case 'doubleValue':
      return new Double(kind.value);
    case 'boolValue':
    case 'stringValue':
    case 'bytesValue':
      return kind.value;
    case 'typeValue':
      return new TypeValue(kind.value);
    case 'listValue':
      return new List(kind.value.values.map(valueOf));
    case 'mapValue':
      return new Entries(
        kind.value.entries.map(({ key, value }) => [valueOf(key!), valueOf(value!)]),
      );
    default:
      return null;
  }
}

/** Whether the case is about protobuf messages, or switches off the type check, which Skein always does. */
const isOutside = ({ expr, container, disableCheck, ...test }: SimpleTest): boolean =>
  disableCheck ||
  /TestAllTypes|google\.protobuf\.(?!Timestamp\b|Duration\b)|TestRequired|proto\./.test(expr) ||
  /^(cel\.expr\.conformance|google\.protobuf)/.test(container) ||
  [test.typeEnv, test.resultMatcher].some((part) =>
    /"(messageType|objectValue|wrapper)"/.test(
      JSON.stringify(part, (_, value: unknown) =>
        typeof value === 'bigint' ? String(value) : value,
      ),
    ),
  );

const isSame = (one: Value, two: Value): boolean =>
  (one instanceof Double && two instanceof Double && Object.is(one.value, two.value)) ||
  areEqual(new Budget(Infinity), one, two);

/** Functions that only the case has. They are declared, but never called. */
const functionsOf = ({ typeEnv }: SimpleTest): Library => ({
  overloads: () =>
    typeEnv.flatMap(({ name, declKind }) =>
      declKind.case !== 'function'
        ? []
        : declKind.value.overloads.map(({ params, resultType, isInstanceFunction }) => ({
            name,
            isMember: isInstanceFunction,
            parameters: params.map(typeOf),
            result: typeOf(resultType!),
            run: compiledInPlace,
            isSpending: false,
          })),
    ),
});

function judge(test: SimpleTest, checkedType: string | undefined): void {
  const { expr, container, typeEnv, bindings, resultMatcher: wanted } = test;
  const variables = Object.fromEntries(
    typeEnv.flatMap(({ name, declKind }) =>
      declKind.case === 'ident' ? [[name, typeOf(declKind.value.type!)]] : [],
    ),
  );
  const values = Object.fromEntries(
    Object.entries(bindings).map(([name, { kind }]) => {
      assert.equal(kind.case, 'value');
      return [name, valueOf(kind.value)];
    }),
  );
  const compiled = compileExpression(expr, {
    variables,
    container,
    libraries: [...KUBERNETES_DEVICES, functionsOf(test)],
    mayMix: true,
    quotedNames: true,
  });
  if (!compiled.ok) {
    assert.equal(wanted.case, 'evalError', compiled.problem);
    return;
  }
  const { expression } = compiled;
  if (checkedType !== undefined) assert.equal(typeText(expression.type), checkedType);
  if (test.checkOnly || (wanted.case === 'typedResult' && wanted.value.result === undefined))
    return;
  const evaluate = (): Value => expression.evaluate(values, new Budget(1_000_000));
  if (wanted.case === 'evalError') {
    assert.throws(evaluate);
    return;
  }
  const result = evaluate();
  const value = wanted.case === 'typedResult' ? wanted.value.result : wanted.value;
  const expected = value === undefined ? true : valueOf(value as SpecValue);
  assert.ok(isSame(result, expected), `${inspect(result)} is not ${inspect(expected)}`);
}

function add(suite: IncrementalTestSuite, path: string): void {
  const cases = suite.tests.filter(({ original }) => !isOutside(original));
  const name = `${path}/${suite.name}`;
  for (const { original, type } of cases) {
    const title = `${name}/${original.name}`.replace('/conformance/', '');
    if (different.some(([pattern]) => pattern.test(title))) continue;
    it(title, () => judge(original, type));
  }
  for (const part of suite.suites) if (!(part.name in absent)) add(part, name);
}

describe('CEL conformance', () => {
  add(getConformanceSuite(), '');
});
