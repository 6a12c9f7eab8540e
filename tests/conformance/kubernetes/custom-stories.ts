// Scenarios for custom resources: how schemas, validation rules and subresources affect their objects.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { JSON_PATCH, MERGE, shown, STRATEGIC, TABLE, type Story } from './asking.ts';
import { askingCustom, integer, listOf, object, rules, text, version } from './custom-asking.ts';

const anything = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
const set = listOf(text, { 'x-kubernetes-list-type': 'set' });
const ports = listOf(object({ name: text, port: integer }, { required: ['name'] }), {
  'x-kubernetes-list-type': 'map',
  'x-kubernetes-list-map-keys': ['name'],
});

type Trial = readonly [schema: JsonObject, ...values: unknown[]];

/** One kind that has a field for each trial, and an object for each value. */
const trying =
  (trials: readonly Trial[]): Story =>
  (namespace) => {
    const { define, tryToMake } = askingCustom(namespace);
    const fields = Object.fromEntries(trials.map(([schema], at) => [`f${at}`, schema]));
    return [
      define([version(object(fields))]),
      ...trials.flatMap(([, ...values], at) =>
        values.map((value) => tryToMake({ [`f${at}`]: value })),
      ),
    ];
  };

const formatted = (format: string, ...values: string[]): Trial => [{ ...text, format }, ...values];
const short = { ...text, maxLength: 40 };
const ruled = (rule: string, ...values: string[]): Trial => [
  { ...short, ...rules(rule) },
  ...values,
];
const range = (rule: JsonObject): JsonObject =>
  object({ min: integer, max: integer }, rules({ rule: 'self.min <= self.max', ...rule }));
const reversed = { min: 2, max: 1 };
const red = { ...text, default: 'red' };

export const customStories: Readonly<Record<string, Story>> = {
  'custom-values': trying([
    [integer, 1, 1.5, '1', true, null],
    [{ ...integer, format: 'int32' }, 2 ** 31 - 1, 2 ** 31],
    [{ type: 'number', minimum: 0, exclusiveMinimum: true, maximum: 2 }, 0, 0.5, 2, 3],
    [{ ...integer, multipleOf: 3 }, 6, 7],
    [{ ...text, minLength: 2, maxLength: 3 }, 'a', 'äöü', '🙂🙂', 'abcd'],
    [{ ...text, pattern: '^\\pL+$' }, 'ä', 'a\n', '1'],
    [{ ...text, enum: ['a'] }, 'a', 'b', ''],
    [{ 'x-kubernetes-int-or-string': true }, 1, '1%', 1.5, {}],
    [listOf(text, { minItems: 1, maxItems: 2 }), [], ['a'], ['a', 'b', 'c'], [1], [null]],
    [set, ['a', 'b'], ['a', 'a']],
    [ports, [{ name: 'a' }, { name: 'a', port: 1 }], [{ port: 1 }]],
    [{ type: 'object', additionalProperties: text, maxProperties: 1 }, { a: 1 }, { a: '', b: '' }],
    [
      object({ a: text, b: text }, { oneOf: [{ required: ['a'] }, { required: ['b'] }] }),
      {},
      { a: '' },
      { a: '', b: '' },
    ],
    formatted('date-time', '2020-01-01T00:00:00Z', '2020-01-01', '2020-13-01T00:00:00Z'),
    formatted('duration', '1h30m', '3 days', 'soon'),
    formatted('ipv4', '1.2.3.4', '1.2.3', '::1'),
    formatted('cidr', '1.2.3.0/24', '1.2.3.0'),
    formatted('byte', 'YQ==', '!'),
    formatted('hostname', 'a.example.com', 'a b'),
    formatted('uri', 'https://example.com/a', 'a'),
    formatted('k8s-short-name', 'a', 'A'),
  ]),
  'custom-defaults': trying([
    [object({ a: red, b: text }), {}, { a: '' }, { a: null }, { b: null }, { unknown: 1 }],
    [object({ a: { ...red, nullable: true } }), {}, { a: null }],
    [object({ inner: object({ a: red }, { default: {} }) }), {}],
    [listOf(object({ a: red })), [{}, { a: 'b', unknown: 1 }]],
    [listOf(red), [null]],
    [
      { type: 'object', additionalProperties: object({ a: red }) },
      { x: {}, y: null },
    ],
    [
      { ...anything, properties: { known: object({}) } },
      { a: { b: 1 }, known: { b: 1 } },
    ],
    [
      { ...anything, 'x-kubernetes-embedded-resource': true },
      {},
      { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'a', unknown: 1 }, more: 1 },
      { apiVersion: 'v1', kind: 'Pod', metadata: { labels: { 'a b': 'c' } } },
      { apiVersion: 'a/b/c', kind: 'Pod' },
    ],
  ]),
  'custom-rules': trying([
    [range({}), { min: 1, max: 2 }, reversed, { min: 1 }, { min: 'a', max: 1 }],
    [range({ reason: 'FieldValueForbidden', fieldPath: '.max' }), reversed],
    [range({ messageExpression: '"%d is too much".format([self.min])' }), reversed],
    [
      object({ 'a-b': integer, namespace: integer }, rules('self.a__dash__b < self.__namespace__')),
      { 'a-b': 1, namespace: 2 },
    ],
    [
      listOf(integer, { maxItems: 9, ...rules('self.isSorted() && self.sum() < 9') }),
      [1, 2],
      [2, 1],
      [4, 5],
    ],
    [
      {
        'x-kubernetes-int-or-string': true,
        ...rules('type(self) == int ? self > 0 : self == "all"'),
      },
      1,
      0,
      'all',
      'some',
    ],
    [{ ...text, format: 'duration', ...rules('self < duration("1h")') }, '59m', '61m'],
    ruled('self.matches("^a+$")', 'aa', 'ab'),
    ruled('quantity(self).isLessThan(quantity("1Gi"))', '1G', '2G', 'x'),
    ruled('url(self).getHostname() == "example.com"', 'https://example.com:1/a', 'a'),
    ruled('cidr("10.0.0.0/8").containsIP(self)', '10.1.1.1', '11.1.1.1', '010.1.1.1'),
    ruled('semver(self).isGreaterThan(semver("1.2.3"))', '1.10.0', '1.2.3-a', 'v2'),
    ruled('!format.dns1123Label().validate(self).hasValue()', 'a', 'A'),
    ruled('self.split(",").all(part, int(part) > 0)', '1,2', '1,x', 'x,0'),
  ]),
  'custom-transitions': (namespace) => {
    const { define, make, patch } = askingCustom(namespace);
    const once = { rule: 'oldSelf.hasValue() || self == 1', optionalOldSelf: true };
    const spec = object({
      name: { ...short, ...rules('self == oldSelf') },
      count: { ...integer, ...rules('self >= oldSelf') },
      first: { ...integer, ...rules(once) },
    });
    const changes = [{ name: 'b' }, { count: 0 }, { count: 2 }, { first: 2 }, { name: null }];
    return [
      define([version(spec)]),
      make('a', { spec: { first: 2 } }),
      make('a', { spec: { name: 'a', count: 1, first: 1 } }),
      ...[...changes, { name: 'b' }].map((change) => patch('a', MERGE, { spec: change })),
    ];
  },
  'custom-subresources': (namespace) => {
    const { define, group, make, get, list, put, patch, remove } = askingCustom(namespace);
    const scale = {
      specReplicasPath: '.spec.size',
      statusReplicasPath: '.status.ready',
      labelSelectorPath: '.status.selector',
    };
    const more = {
      subresources: { status: {}, scale },
      additionalPrinterColumns: [{ name: 'Size', type: 'integer', jsonPath: '.spec.size' }],
      selectableFields: [{ jsonPath: '.spec.colour' }],
    };
    return [
      define([version(object({ size: integer, colour: text }), more)]),
      make('a', { spec: { size: 1, colour: 'red' }, status: { ready: 1 } }),
      { method: 'GET', target: `/apis/${group}/v1` },
      patch('a', MERGE, { status: { ready: 1 }, metadata: { labels: { a: 'b' } } }),
      patch('a/status', MERGE, { status: { ready: 1, selector: 'a=b' }, spec: { size: 7 } }),
      patch('a/status', MERGE, { status: { ready: 'x' } }),
      get('a/scale'),
      patch('a/scale', MERGE, { spec: { replicas: 3 } }),
      patch('a/scale', MERGE, { spec: { replicas: -1 } }),
      put('a/scale', { spec: { replicas: 5 } }, 6),
      put('a/scale', { spec: { replicas: 5 } }, 7),
      patch('a', MERGE, { spec: { size: -1 } }),
      patch('a', STRATEGIC, { spec: { size: 2 } }),
      patch('a', JSON_PATCH, [{ op: 'replace', path: '/spec/size', value: 2 }]),
      put('a', { metadata: { resourceVersion: null } }, 13),
      make('b'),
      get('b/scale'),
      make('c', { spec: { unknown: 1 } }, '?fieldValidation=Strict'),
      make('c', { kind: 'Gadget' }),
      make('C'),
      list('', TABLE),
      list('?fieldSelector=spec.colour%3Dred'),
      list('?fieldSelector=spec.size%3D2'),
      remove('a'),
      get('a'),
    ];
  },
  'custom-applies': (namespace) => {
    const { define, good, apply, get } = askingCustom(namespace);
    const whole = { ...anything, 'x-kubernetes-map-type': 'atomic' };
    const by = (manager: string, spec: JsonObject) => apply('a', manager, good('a', { spec }));
    return [
      define([version(object({ set, ports, list: listOf(text), whole, free: anything, red }))]),
      by('one', {
        set: ['a'],
        ports: [{ name: 'a' }],
        list: ['a'],
        whole: { a: 1 },
        free: { a: 1 },
      }),
      by('two', { set: ['b'], ports: [{ name: 'a', port: 1 }, { name: 'b' }], free: { b: 1 } }),
      shown(get('a')),
      by('three', { list: ['b'] }),
      by('three', { whole: { b: 1 } }),
      by('three', { red: 'blue' }),
      by('one', {}),
      shown(get('a')),
      by('three', { unknown: 1 }),
    ];
  },
};
