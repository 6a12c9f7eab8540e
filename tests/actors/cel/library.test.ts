// What the functions that Kubernetes adds to the language give.

import assert from 'node:assert/strict';
import { Budget } from '../../../actors/cel/budget.ts';
import { compileExpression } from '../../../actors/cel/expression.ts';
import { jsonOf } from '../../../actors/cel/json-of.ts';
import {
  AUTHORIZER_TYPE,
  authorizerOf,
  RESOURCE_CHECK_TYPE,
  resourceCheckOf,
  type AccessRequest,
} from '../../../actors/cel/library/authorizer.ts';
import { KUBERNETES_MUTATIONS } from '../../../actors/cel/library/kubernetes.ts';
import { checkObjectNames, mutationType } from '../../../actors/cel/library/mutations.ts';
import type { Value } from '../../../actors/cel/values.ts';

const asked: AccessRequest[] = [];
const ask = (question: AccessRequest) => {
  asked.push(question);
  return { allowed: question.verb === 'get', reason: 'rules' };
};

function evaluated(text: string): Value | string {
  const compiled = compileExpression(text, {
    variables: { authorizer: AUTHORIZER_TYPE, 'authorizer.requestResource': RESOURCE_CHECK_TYPE },
    libraries: KUBERNETES_MUTATIONS,
    objectType: mutationType,
  });
  assert.ok(compiled.ok, compiled.ok ? '' : compiled.problem);
  const variables = {
    authorizer: authorizerOf(ask),
    'authorizer.requestResource': resourceCheckOf(ask, { group: '', resource: 'pods' }),
  };
  try {
    return compiled.expression.evaluate(variables, new Budget(1_000_000));
  } catch (error) {
    return (error as Error).message;
  }
}

const rows: readonly (readonly [string, Value])[] = [
  // Texts
  ["'héllo'.charAt(1) + 'tacocat'.substring(4, 6)", 'éca'],
  ["'😀a😀b'.indexOf('b') * 10 + '😀a😀b'.lastIndexOf('😀')", 32],
  ["'a,b,c'.split(',', 2).join('|') + 'aXbX'.replace('X', '-', 1)", 'a|b,ca-bX'],
  ["'ab'.replace('', '_') + strings.quote('\"')", String.raw`_a_b_"\""`],
  [
    "'%s has %d, %.2f or %x: %s'.format(['a', 2, 1234.5, 255, ['b', null]])",
    'a has 2, 1,234.50 or ff: ["b", null]',
  ],
  [
    "'%d'.format([dyn('a')])",
    'error during formatting: decimal clause can only be used on integers, was given string',
  ],
  // Lists
  ['[3, 1, 2].sort() == [1, 2, 3] && [1, 2, 2].isSorted() && ![2, 1].isSorted()', true],
  ['[3, 1, 2].sum() * 100 + [3, 1, 2].max() * 10 + [3, 1, 2].min()', 631],
  ["[{'n': 2}, {'n': 1}].sortBy(x, x.n)[0].n", 1],
  ['[[1], [2, 3]].flatten().reverse() == [3, 2, 1] && [1, 1, 2].distinct().size() == 2', true],
  ['lists.range(5).slice(1, 3) == [1, 2] && [1, 2].last().value() == 2', true],
  ['[].max()', 'max called on empty list'],
  [
    "sets.contains(['a', 'b'], ['b']) && !sets.equivalent([1], [1, 2]) && sets.intersects([1], [1])",
    true,
  ],
  // Patterns
  ["'a1b22'.find('[0-9]+') + 'a1b22'.findAll('[0-9]+')[1]", '122'],
  // Quantities
  [
    "quantity('1.5Gi').isGreaterThan(quantity('1500Mi')) && quantity('1') == quantity('1000m')",
    true,
  ],
  ["quantity('2k').sub(1).add(quantity('1')).asInteger() + sign(quantity('-3'))", 1999],
  ["quantity('1.5').asInteger()", 'cannot convert value to integer'],
  // Addresses
  [
    "cidr('10.0.0.0/8').containsIP('10.1.2.3') && !cidr('10.0.0.0/8').containsCIDR('0.0.0.0/0')",
    true,
  ],
  ["string(cidr('10.1.2.3/8').masked()) + string(ip('2001:DB8::1'))", '10.0.0.0/82001:db8::1'],
  [
    "isIP('::1') && !isIP('010.0.0.1') && !isIP('::ffff:1.2.3.4') && ip('fe80::1').isLinkLocalUnicast()",
    true,
  ],
  ["url('https://a.example:80/b%20c?d=1&d=2').getPort() + url('/a?b=c').getQuery()['b'][0]", '80c'],
  ["isURL('https://a/b') && isURL('/b') && !isURL('b') && !isURL('https://a b')", true],
  ["url('https://[::1]:80/').getHostname() + url('HTTP://a').getScheme()", '::1http'],
  // Versions and forms
  ["semver('1.10.0').isGreaterThan(semver('1.9.0')) && semver('v1', true).minor() == 0", true],
  ["isSemver('v1', true) && !isSemver('v1') && !isSemver('1.0-a', true)", true],
  [
    "format.dns1123Label().validate('a').hasValue() || format.named('uuid').value().validate('a').hasValue()",
    true,
  ],
  [
    "format.dns1123LabelPrefix().validate('a-').hasValue() || format.named('none').hasValue()",
    false,
  ],
  ["jsonpatch.escapeKey('a/b~c')", 'a~1b~0c'],
  // Rights
  ["authorizer.group('apps').resource('deployments').namespace('a').check('get').allowed()", true],
  ["authorizer.serviceAccount('a', 'b').path('/healthz').check('put').reason()", 'rules'],
  ["authorizer.requestResource.subresource('log').check('get').allowed()", true],
  ["authorizer.path('')", 'path must not be empty'],
];

describe("Kubernetes' functions in expressions", () => {
  for (const [text, wanted] of rows) {
    it(text, () => assert.deepEqual(evaluated(text), wanted));
  }

  it('make objects and patches, which become JSON', () => {
    const made = evaluated(
      "[JSONPatch{op: 'add', path: '/spec', value: Object.spec{replicas: 2, names: ['a'], at: duration('1m')}}]",
    );
    const value = { replicas: 2, names: ['a'], at: '60s' };
    assert.deepEqual(jsonOf(made), [{ op: 'add', path: '/spec', value }]);
    checkObjectNames(evaluated('Object{spec: Object.spec{list: [Object.spec.list{a: 1}]}}'));
    const wrong = evaluated('Object{spec: Object.status{}}');
    assert.throws(() => checkObjectNames(wrong), /"Object.status", expected "Object.spec"/);
  });

  it('ask for rights with all that the expression says', () => {
    asked.length = 0;
    evaluated("authorizer.group('apps').resource('deployments').name('x').check('get').allowed()");
    evaluated("authorizer.serviceAccount('a', 'b').path('/healthz').check('get').allowed()");
    assert.deepEqual(asked, [
      { group: 'apps', resource: 'deployments', name: 'x', verb: 'get' },
      { serviceAccount: { namespace: 'a', name: 'b' }, path: '/healthz', verb: 'get' },
    ]);
  });
});
