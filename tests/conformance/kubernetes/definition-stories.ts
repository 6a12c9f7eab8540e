// Scenarios for CustomResourceDefinitions: which are valid, and what happens to their objects when they change.

import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { MERGE, TABLE, type Story } from './asking.ts';
import { askingCustom, integer, listOf, object, rules, text, version } from './custom-asking.ts';

const sized = object({ size: integer });
const keyed = { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] };
const scale = { specReplicasPath: '.spec.size', statusReplicasPath: '.status.ready' };

/** Schemas for the field `spec`. Most are invalid. */
const schemas: readonly JsonObject[] = [
  {},
  { type: 'thing' },
  { type: 'null' },
  { type: 'array' },
  { $ref: '#/a' },
  { 'x-kubernetes-int-or-string': true },
  { 'x-kubernetes-preserve-unknown-fields': true },
  { type: 'object', 'x-kubernetes-preserve-unknown-fields': false },
  { type: 'object', 'x-kubernetes-embedded-resource': true },
  { ...text, 'x-kubernetes-map-type': 'atomic' },
  { ...text, pattern: '(' },
  { ...text, pattern: '(?=a)' },
  { ...text, format: 'nobody-knows' },
  { ...text, default: 1 },
  { ...text, default: 'a', enum: ['b'] },
  { ...sized, default: { unknown: 1 } },
  { ...sized, additionalProperties: text },
  { ...sized, additionalProperties: false },
  { ...sized, anyOf: [{ type: 'object' }] },
  { ...sized, anyOf: [{ required: ['size'] }] },
  { ...sized, oneOf: [{ properties: { other: { minimum: 1 } } }] },
  listOf(text, { uniqueItems: true }),
  listOf(text, { 'x-kubernetes-list-type': 'bag' }),
  listOf(text, keyed),
  listOf(sized, { 'x-kubernetes-list-type': 'set' }),
  listOf(object({ name: text }), keyed),
  listOf(object({ name: text }, { required: ['name'] }), keyed),
  ...['', 'self.size', 'self.none > 1', 'self.size > "a"', 'self.size >', 'self.size > 1'].map(
    (rule) => ({ ...sized, ...rules(rule) }),
  ),
  ...[
    { message: 'a\nb' },
    { messageExpression: '1' },
    { reason: 'Because' },
    { fieldPath: '.none' },
    { optionalOldSelf: true },
  ].map((more) => ({ ...sized, ...rules({ rule: 'true', ...more }) })),
  { ...sized, default: { size: 0 }, ...rules('self.size > 1') },
  listOf({ ...text, ...rules('self == oldSelf') }),
  listOf(text, rules('self.all(a, self.all(b, a.contains(b)))')),
  listOf(
    { ...text, maxLength: 9 },
    { maxItems: 9, ...rules('self.all(a, self.all(b, a.contains(b)))') },
  ),
];

/** Of a version. */
const versions: readonly JsonObject[] = [
  { name: 'V1' },
  { storage: false },
  { served: false },
  { schema: {} },
  { schema: { openAPIV3Schema: text } },
  { schema: { openAPIV3Schema: object({ metadata: object({ labels: text }) }) } },
  { deprecationWarning: 'old' },
  { subresources: { scale } },
  { subresources: { scale: { ...scale, specReplicasPath: '.status.ready' } } },
  { additionalPrinterColumns: [{ name: 'Size', type: 'size', jsonPath: '.spec.size' }] },
  { additionalPrinterColumns: [{ name: 'Size', type: 'integer', jsonPath: 'spec.size' }] },
  ...['.spec.size', '.spec', '.spec.none', '.metadata.name'].map((jsonPath) => ({
    selectableFields: [{ jsonPath }],
  })),
];

const names = { plural: 'widgets', kind: 'Widget' };

const specs: readonly JsonObject[] = [
  { group: 'other.example.com' },
  { scope: 'Everywhere' },
  { names: { plural: 'widgets' } },
  { names: { ...names, listKind: 'Widget' } },
  { names: { ...names, shortNames: ['W'] } },
  { names: { ...names, shortNames: ['w'], categories: ['all'] } },
  { versions: [] },
  { versions: [version(sized), version(sized)] },
  { versions: [version(sized), version(sized, { name: 'v2' })] },
  { preserveUnknownFields: true },
  { conversion: { strategy: 'Webhook' } },
  { conversion: { strategy: 'None', webhook: { conversionReviewVersions: ['v1'] } } },
];

export const definitionStories: Readonly<Record<string, Story>> = {
  definitions: (namespace) => {
    const { tryToDefine } = askingCustom(namespace);
    return [
      ...schemas.map((schema) => tryToDefine([version(schema)])),
      ...versions.map((more) => tryToDefine([version(sized, more)])),
      ...specs.map((more) => tryToDefine([version(sized)], more)),
    ];
  },
  'changed-definitions': (namespace) => {
    const { define, redefine, definition, make, get, patch } = askingCustom(namespace);
    const stricter = object(
      {
        size: { ...integer, maximum: 3 },
        name: { ...text, ...rules('self.size() < 3') },
        colour: { ...text, default: 'red' },
        more: integer,
      },
      { required: ['size'] },
    );
    const change = (spec: JsonObject) => patch('a', MERGE, { spec });
    return [
      define([version(object({ size: integer, name: text, gone: text }))]),
      { method: 'GET', target: definition },
      { method: 'GET', target: definition, accept: TABLE },
      make('a', { spec: { size: 9, name: 'long', gone: 'soon' } }),
      redefine({ scope: 'Cluster' }),
      redefine({ names: { kind: 'Gadget' } }),
      redefine({ versions: [version(sized, { name: 'v2' })] }),
      redefine({ versions: [version(stricter)] }),
      get('a'),
      change({ more: 1 }),
      change({ size: 8 }),
      change({ name: 'longer' }),
      change({ size: null }),
      change({ size: 2 }),
      make('b', { spec: { size: 9 } }),
    ];
  },
  'several-versions': (namespace) => {
    const { define, redefine, definition, group, make, get } = askingCustom(namespace);
    const second = askingCustom(namespace, 'v2');
    const richer = object({ size: integer, colour: { ...text, default: 'red' } });
    const both = (isSecondStored: boolean, served = true) => [
      version(sized, { storage: !isSecondStored, served }),
      version(richer, { name: 'v2', storage: isSecondStored }),
    ];
    return [
      define(both(false)),
      { method: 'GET', target: `/apis/${group}` },
      make('a', { spec: { size: 1 } }),
      second.get('a'),
      second.make('b', { spec: { size: 2, colour: 'blue' } }),
      get('b'),
      second.list(),
      second.make('c', { apiVersion: `${group}/v1` }),
      redefine({ versions: both(true) }),
      second.patch('b', MERGE, { spec: { colour: 'blue' } }),
      get('b'),
      redefine({ versions: both(true, false) }),
      get('a'),
      second.get('a'),
      { method: 'GET', target: definition },
    ];
  },
};
