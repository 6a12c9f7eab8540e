// What keeps requests cheap: shares of watches and memory, cached patterns, YAML in pieces, and objects from before the limits.

import assert from 'node:assert/strict';
import { createLargeRequests } from '../../../actors/api/flow/large-requests.ts';
import { uncovered } from '../../../actors/api/authorization/rule-covering.ts';
import { createWatchCount } from '../../../actors/api/watch/watch-count.ts';
import { cachedPatternBytes, userPattern } from '../../../actors/values/user-pattern.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { readYaml, readYamlContent, yamlPieces } from '../../../runtime/index.ts';
import { writtenValues } from '../../runtime/yaml/written-values.ts';
import { createFixture, createTestClock, settle } from './api-fixture.ts';

const MIB = 1024 * 1024;

const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));

describe('the cost of requests', () => {
  it('leaves watches for a new namespace, however many the others have asked for', () => {
    const count = createWatchCount(64);
    const takeAll = (namespace: string): number => {
      for (let taken = 0; ; taken++) {
        const user = `system:serviceaccount:${namespace}:account-${taken}`;
        try {
          count.check(user);
        } catch {
          return taken;
        }
        count.enter(user);
      }
    };
    assert.deepEqual(['a', 'b', 'c', 'd'].map(takeAll), [32, 16, 8, 4]);
    assert.deepEqual(count.use().largest[0], { tenant: 'namespace a', watches: 32 });
  });

  it('gives freed memory to the tenant that has had the least', async () => {
    const enter = createLargeRequests(createTestClock(), 4 * MIB);
    assert.equal(enter('a', 1_000), undefined);
    const order: string[] = [];
    const first = await enter('a', MIB)!;
    for (const tenant of ['a', 'a', 'b']) {
      void enter(tenant, MIB)!.then(({ leave }) => {
        order.push(tenant);
        leave();
      });
    }
    await settle();
    assert.equal(order.length, 0);
    first.leave();
    await settle();
    assert.deepEqual(order, ['b', 'a', 'a']);
  });

  it('keeps an object writable that was stored before the limits', async () => {
    const { store, ask, json } = await createFixture();
    const data = Object.fromEntries(times(25_000, (i) => [`k${i}`, '']));
    const metadata = { name: 'old', namespace: 'default' };
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
    const stored = await createObjects(store).write([
      { type: 'create', kind: 'ConfigMap', object },
    ] as never);
    assert.ok(stored.ok);
    const path = '/api/v1/namespaces/default/configmaps/old';
    const merge = { 'content-type': 'application/merge-patch+json' };
    assert.equal((await ask('PATCH', path, { data: { more: '' } }, merge)).status, 200);
    assert.equal((await ask('PUT', path, { ...(await json('GET', path)), data })).status, 200);
    const more = Object.fromEntries(times(2_000, (i) => [`more${i}`, '']));
    assert.equal((await ask('PATCH', path, { data: more }, merge)).status, 413);
  });

  it('stops comparing a role after a hundred resources that its author lacks', () => {
    const wanted = { apiGroups: [''], resources: times(40_000, (i) => `r${i}`), verbs: ['get'] };
    const covering = uncovered([], [wanted]);
    assert.equal(covering.type === 'judged' && covering.missing.length, 101);
  });

  it('bounds the cache of patterns by bytes', () => {
    for (let i = 0; i < 30; i++) assert.ok(userPattern(`${i}${'[ab]{1000}'.repeat(4)}`).ok);
    assert.ok(cachedPatternBytes() > 8 * MIB && cachedPatternBytes() <= 16 * MIB);
  });

  it('counts the states that matching builds for a cached pattern', () => {
    const pattern = userPattern('[ab]*a[ab]{8}[cd]');
    assert.ok(pattern.ok);
    const before = cachedPatternBytes();
    pattern.test(
      times(512, (i) => i.toString(2))
        .join('')
        .replaceAll('0', 'a')
        .replaceAll('1', 'b'),
    );
    assert.notEqual(cachedPatternBytes(), before);
  });

  it('stops parsing YAML at the limit of values, before it reaches an error further on', () => {
    const read = readYamlContent(`a: [${'1,'.repeat(1_000)} "open`, {
      values: 100,
      aliasedValues: 100,
      keys: 100,
    });
    assert.equal(read.ok || read.error.code, 'too-large');
  });

  it('writes large YAML in short pieces that mean the same', () => {
    const lines = ' a\n\nb\u2028\n'.repeat(10_000);
    const deep = times(12, (i) => i).reduce<unknown>((inner) => ({ in: [inner] }), lines);
    const many = times(12, () => writtenValues).flat();
    const value = { many, lines, deep, yes: { 'a: b': many, ['k'.repeat(2_000)]: many } };
    const pieces = [...yamlPieces(value)];
    assert.ok(pieces.length > 10);
    assert.deepEqual(readYaml(pieces.join('')), { ok: true, value: [value] });
  });
});
