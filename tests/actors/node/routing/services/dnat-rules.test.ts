// The DNAT rules for one frontend of a Service, and what remains as its owners come and go.

import assert from 'node:assert/strict';
import type { Endpoint, Route } from '../../../../../actors/node/routing/route-table.ts';
import { createFrontendTable } from '../../../../../actors/node/routing/services/frontend-table.ts';
import {
  frontendKey,
  frontendRules,
  type FrontendRules,
} from '../../../../../actors/node/routing/services/dnat-rules.ts';
import { frontendsOf } from '../../../../../actors/node/routing/services/frontends.ts';
import { someRoute } from '../some-route.ts';

const pod = (last: number, isDirect = true): Endpoint => ({
  node: 'n',
  podUid: `pod-${last}`,
  port: 8080,
  ...(isDirect && { addresses: [`10.244.0.${last}`] }),
});
const front = { address: '10.96.0.9', port: 40_000 };

const rulesOf = (over: Partial<Route>, hasFront = true): ReadonlyMap<string, FrontendRules> =>
  new Map(
    frontendsOf(someRoute({ clusterIP: '10.96.0.9', ...over }), ['192.0.2.1']).flatMap((place) => {
      const rules = frontendRules(place, hasFront ? front : undefined);
      return rules === undefined ? [] : [[frontendKey(place), rules]];
    }),
  );
const elementsOf = (rules: FrontendRules | undefined, name: string): readonly string[] =>
  (rules?.kept ?? []).flatMap((kept) =>
    kept.type === 'element' && kept.in === name ? [`${kept.key} : ${kept.value}`] : [],
  );

describe('the frontend of a Service', () => {
  it('routes to one of its endpoints, and to the proxy listener for each that the kernel cannot reach', () => {
    const rules = rulesOf({ endpoints: [pod(1), pod(2, false)] }).get('10.96.0.9 . tcp . 80');
    assert.deepEqual(elementsOf(rules, 'services'), ['10.96.0.9 . tcp . 80 : goto tcp-2']);
    assert.deepEqual(elementsOf(rules, 'tcp-backends'), [
      '10.96.0.9 . 80 . 0 : 10.244.0.1 . 8080',
      '10.96.0.9 . 80 . 1 : 10.96.0.9 . 40000',
    ]);
    assert.equal(rulesOf({ endpoints: [pod(2, false)] }, false).size, 0);
  });

  it('has other endpoints for external clients if these are restricted to the machine', () => {
    const endpoints = [pod(1), pod(2)];
    const outside = { ...someRoute().outside, isLocal: true, endpoints: [pod(2)] };
    const places = rulesOf({ nodePort: 30_080, endpoints, outside });
    assert.deepEqual(
      [...places].map(([key, { targets }]) => [key, targets.size]),
      [
        ['10.96.0.9 . tcp . 80', 2],
        ['192.0.2.1 . tcp . 30080', 1],
        ['near 192.0.2.1 . tcp . 30080', 2],
      ],
    );
  });

  it('takes no port that peers use, except at its cluster IP', () => {
    const outside = { ...someRoute().outside, addresses: ['192.0.2.2'], endpoints: [pod(1)] };
    const route = someRoute({ clusterIP: '10.96.0.9', port: 6443, nodePort: 30_080, outside });
    assert.deepEqual(
      frontendsOf(route, ['192.0.2.1'], (_, at) => at === 6443).map(
        ({ address, port }) => `${address}:${port}`,
      ),
      ['10.96.0.9:6443', '192.0.2.1:30080'],
    );
  });

  it('hides refused connections only at its cluster IP, since other programs use the addresses of the machine', () => {
    const route = someRoute({ clusterIP: '10.96.0.1', nodePort: 30_080, isRetried: true });
    assert.deepEqual(
      frontendsOf(route, ['192.0.2.1']).map(({ address, isRetried }) => [
        address,
        isRetried === true,
      ]),
      [
        ['10.96.0.1', true],
        ['192.0.2.1', false],
      ],
    );
  });

  it('admits only the listed source ranges to the address of a load balancer', () => {
    const outside = {
      ...someRoute().outside,
      balancers: ['192.0.2.9'],
      sources: ['198.51.100.0/24', '2001:db8::/32'],
      endpoints: [pod(1)],
    };
    const rules = rulesOf({ endpoints: [pod(1)], outside }).get('192.0.2.9 . tcp . 80');
    assert.deepEqual(elementsOf(rules, 'services'), ['192.0.2.9 . tcp . 80 : goto only-tcp-1']);
    assert.equal(elementsOf(rules, 'tcp-sources').length, 1);
  });

  it('moves few new clients with affinity when an endpoint goes', () => {
    const parts = (endpoints: readonly Endpoint[]): readonly string[] => {
      const rules = rulesOf({ isSticky: true, endpoints }).get('10.96.0.9 . tcp . 80')!;
      const ways = new Map(
        rules.kept.flatMap((kept) =>
          kept.type === 'chain' ? [[kept.name, kept.rules.at(-1)!] as const] : [],
        ),
      );
      const choice = [...ways.values()].find((rule) => rule.includes('vmap'))!;
      return [...choice.matchAll(/goto ([^ ,]+)/g)].map(([, name]) => ways.get(name!)!);
    };
    const [before, after] = [parts([pod(1), pod(2), pod(3)]), parts([pod(1), pod(2)])];
    assert.equal(before.length, 64);
    const moved = before.filter((part, index) => part !== after[index]);
    assert.ok(moved.length > 8 && moved.length < 40, `${moved.length}`);
    assert.ok(moved.every((part) => part.includes('10.244.0.3')));
  });
});

describe('frontends with several owners', () => {
  it('are given to the first, then to the next, and leave nothing behind', () => {
    const book = createFrontendTable();
    const [one, two] = [rulesOf({ endpoints: [pod(1)] }), rulesOf({ endpoints: [pod(1), pod(2)] })];
    assert.equal(book.put('a', one).changes.length, 4);
    assert.deepEqual(book.put('b', two), { changes: [], left: [] });
    const moved = book.put('a', new Map());
    assert.ok(
      moved.changes.some((change) => change.type === 'no-chain' && change.name === 'tcp-1'),
    );
    assert.deepEqual(moved.left, []);
    assert.deepEqual(
      [...book.targetsOf('10.96.0.9 . tcp . 80')!],
      ['10.244.0.1 8080', '10.244.0.2 8080'],
    );
    assert.deepEqual(book.put('b', one).left, ['10.96.0.9 . tcp . 80']);
    const last = book.put('b', new Map()).changes;
    assert.ok(last.length === 4 && last.every(({ type }) => type.startsWith('no-')));
  });
});
