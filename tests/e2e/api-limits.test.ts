// The limits of the API on a real peer with a heap of 256 MB: just below each, just above it, and far beyond.

import assert from 'node:assert/strict';
import { encodeObject } from '../../actors/api/protobuf/frames.ts';
import {
  CONFIG_MAPS,
  expectAnswer,
  mapOf,
  PODS,
  REVIEWS,
  startSmallHeapPeer,
  times,
  YAML,
} from './small-heap-peer.ts';
import type { Answer, SmallHeapPeer } from './small-heap-peer.ts';

const VALUES = 200_000;
const KEYS = 20_000;
const MANY_VALUES = /more than 200000 values/;

describe('the API of a peer with a heap of 256 MB', () => {
  let peer: SmallHeapPeer;
  before(async () => {
    peer = await startSmallHeapPeer();
  });
  after(() => peer.stop());
  afterEach(async () => expectAnswer(await peer.ask('GET', '/livez'), 200));

  const review = (body: unknown, headers = {}): Promise<Answer> =>
    peer.ask('POST', REVIEWS, body, headers);
  const patch = (name: string, type: string, body: unknown): Promise<Answer> =>
    peer.ask('PATCH', `${CONFIG_MAPS}/${name}?dryRun=All`, body, {
      'content-type': `application/${type}+json`,
    });

  it('limits the values of a body in JSON and in YAML', async () => {
    const ones = (count: number): string => `[${'1,'.repeat(count - 1)}1]`;
    for (const [bodyOf, headers] of [
      [(values: number) => `{"z":${ones(values - 1)}}`, {}],
      [(values: number) => `z: ${ones(values - 1)}`, YAML],
    ] as const) {
      expectAnswer(await review(bodyOf(VALUES), headers), 201);
      expectAnswer(await review(bodyOf(VALUES + 1), headers), 413, MANY_VALUES);
      expectAnswer(await review(bodyOf(1_500_000), headers), 413, MANY_VALUES);
    }
  });

  it('counts values however densely YAML spells them', async () => {
    for (const body of [
      `z:\n${'-\n'.repeat(1_500_000)}`,
      `z: [${'? ,'.repeat(1_000_000)}]`,
      `z: [${'a:,'.repeat(1_000_000)}]`,
      `z: {${'a,'.repeat(1_500_000)}}`,
      '---\n'.repeat(750_000),
      '{}'.repeat(1_500_000),
    ]) {
      expectAnswer(await review(body, YAML), 413, MANY_VALUES);
    }
  });

  it('counts the values that aliases stand for', async () => {
    const bomb = (levels: number): string =>
      [
        'l0: &l0 1',
        ...times(levels, (i) => `l${i + 1}: &l${i + 1} [${times(10, () => `*l${i}`).join()}]`),
      ].join('\n');
    const lists = (count: number): string =>
      `a: &a [${times(100, () => 1).join()}]\nb: [${times(count, () => '*a').join()}]`;
    expectAnswer(await review(lists(200), YAML), 201);
    expectAnswer(await review(lists(201), YAML), 400, /expand to more than 20000 values/);
    expectAnswer(await review(bomb(50), YAML), 400, /expand to more than 20000 values/);
  });

  it('limits the values of a body in protobuf', async () => {
    const send = (count: number): Promise<Answer> => {
      const metadata = { name: 'a', finalizers: times(count, () => '') };
      const body = encodeObject({ apiVersion: 'v1', kind: 'ConfigMap', metadata } as never);
      return peer.ask('POST', CONFIG_MAPS, body, {
        'content-type': 'application/vnd.kubernetes.protobuf',
      });
    };
    expectAnswer(await send(VALUES - 10), 422, /stopped after 10000 errors/);
    expectAnswer(await send(VALUES + 1), 413, MANY_VALUES);
    expectAnswer(await send(1_500_000), 413, MANY_VALUES);
  });

  it('limits the keys of a map, and the length of a path', async () => {
    const create = (count: number): Promise<Answer> =>
      peer.ask('POST', `${CONFIG_MAPS}?dryRun=All`, {
        metadata: { name: 'a' },
        data: mapOf(count),
      });
    expectAnswer(await create(KEYS), 201);
    expectAnswer(await create(KEYS + 1), 413, /more than 20000 keys/);
    expectAnswer(await create(10 * KEYS), 413, /more than 20000 keys/);
    const yaml = times(5 * KEYS, (i) => `k${i}: v\n`).join('');
    expectAnswer(await review(yaml, YAML), 413, /more than 20000 keys/);
    expectAnswer(await review({ ['k'.repeat(16_384)]: 1 }), 201);
    expectAnswer(await review({ ['k'.repeat(16_385)]: 1 }), 413, /more than 16384 characters/);
  });

  it('takes a ConfigMap of 1 MiB of commas and lines as YAML', async () => {
    const body = `metadata: {name: csv}\ndata:\n  a.csv: |\n${'    1,2,3,4\n'.repeat(131_000)}`;
    expectAnswer(await peer.ask('POST', `${CONFIG_MAPS}?dryRun=All`, body, YAML), 201);
  });

  it('limits the objects in lists, and bounds errors and warnings', async () => {
    const create = (containers: readonly unknown[]): Promise<Answer> =>
      peer.ask('POST', `${PODS}?dryRun=All`, { metadata: { name: 'a' }, spec: { containers } });
    const some = await create(times(2_000, (i) => ({ name: `c${i}` })));
    expectAnswer(some, 422, /and 1000 more/);
    const flood = await create(times(20_000, () => ({})));
    expectAnswer(flood, 422, /stopped after 10000 errors/);
    assert.ok(flood.text.length < 100_000);
    for (const count of [20_001, 190_000]) {
      expectAnswer(
        await create(times(count, () => ({}))),
        413,
        /more than 20000 objects in its lists/,
      );
    }
    const ports = times(10_000, () => ({ containerPort: 80 }));
    const warned = await create([{ name: 'a', image: 'a', ports }]);
    expectAnswer(warned, 201);
    assert.ok(String(warned.headers['warning']).length < 10_000);
  });

  it('limits what patches copy and how often they touch an object', async () => {
    expectAnswer(
      await peer.ask('POST', CONFIG_MAPS, { metadata: { name: 'p' }, data: mapOf(5_000) }),
      201,
    );
    const copies = (count: number): unknown =>
      times(count, () => ({ op: 'copy', from: '/data', path: '/binaryData' }));
    expectAnswer(
      await patch('p', 'json-patch', [
        ...(copies(40) as unknown[]),
        { op: 'remove', path: '/binaryData' },
      ]),
      200,
    );
    expectAnswer(await patch('p', 'json-patch', copies(41)), 413, /more than 1000000 steps/);
    const small = times(10_000, (i) => ({
      op: 'copy',
      from: '/data/k0',
      path: `/data/k${i % 100}`,
    }));
    expectAnswer(await patch('p', 'json-patch', small), 200);
    const doubling = times(100, (i) => ({
      op: 'copy',
      from: '/metadata',
      path: `/metadata/a${i}`,
    }));
    expectAnswer(await patch('p', 'json-patch', doubling), 413, /more than/);
    const ownerReferences = [
      { uid: 'u', ...mapOf(10_000) },
      ...times(10_000, () => ({ uid: 'u' })),
    ];
    const owner = { apiVersion: 'v1', kind: 'Node', name: 'small', uid: 'u' };
    const owned = { metadata: { name: 'owned', finalizers: ['a.b/c'], ownerReferences: [owner] } };
    expectAnswer(await peer.ask('POST', CONFIG_MAPS, owned), 201);
    expectAnswer(
      await patch('owned', 'strategic-merge-patch', { metadata: { ownerReferences } }),
      413,
      /more than 1000000 steps/,
    );
  });

  it('limits selectors, and reads the timeout in linear time', async () => {
    const list = (count: number): Promise<Answer> =>
      peer.ask('GET', `${PODS}?labelSelector=${times(count, (i) => `a${i}`).join()}`);
    expectAnswer(await list(256), 200);
    expectAnswer(await list(257), 400, /more than 256 requirements/);
    expectAnswer(await list(2_560), 400, /8192 are allowed/);
    expectAnswer(await peer.ask('GET', `${PODS}?timeout=${'00s'.repeat(1_000)}!`), 400, /timeout/);
  });

  it('names the limit of headers', async () => {
    const send = (length: number): Promise<Answer> =>
      peer.ask('GET', PODS, undefined, { 'x-long': 'a'.repeat(length) });
    expectAnswer(await send(32_000), 200);
    expectAnswer(await send(33_000), 431, /limit of 32768 bytes/);
    expectAnswer(await send(320_000), 431, /limit of 32768 bytes/);
  });
});
