// The limits of the proxy's configuration: just below, just above, and at ten times their size.

import assert from 'node:assert/strict';
import { ingressCheck } from '../../../../actors/node/health/checks/ingress-check.ts';
import type { Examination } from '../../../../actors/node/health/examination.ts';
import { SERVERS_LIMIT, siteOf } from '../../../../actors/node/ingress/proxy-site.ts';
import {
  divideBudget,
  NAMESPACE_ENTRIES_LIMIT as LIMIT,
} from '../../../../actors/objects/ingress/budget.ts';
import { formatNumbers } from '../../../../actors/objects/ingress/claims.ts';
import { httpRoutes, routeOf } from '../../../../actors/objects/ingress/route-table.ts';
import type { RouteTable } from '../../../../actors/objects/ingress/route-table.ts';
import { viewOf } from '../view-of.ts';
import { classes, gatewayOf, httpRouteOf, ingressOf, times } from './proxy-objects.ts';
import type { TestObject } from '../../../stored-objects.ts';

const small = ingressOf('z/small@99', ['z.org/']);
const tableOf = (...objects: readonly TestObject[]): RouteTable =>
  httpRoutes(viewOf([...classes(), small, ...objects]));
const routesIn = ({ hosts }: RouteTable): number => hosts.flatMap(({ routes }) => routes).length;

describe("the budget of the proxy's configuration", () => {
  it('serves an Ingress just below the share of a namespace, and none above it', () => {
    const withPaths = (count: number) =>
      tableOf(
        ingressOf(
          'a/big',
          times(count, (i) => `x.org/${i}`),
        ),
      );
    // One Service and one host cost nine entries.
    const most = Math.floor((LIMIT - 9) / 2);
    const below = withPaths(most);
    assert.equal(routesIn(below), 2 * most + 2);
    assert.ok(formatNumbers(below.tickets.get('a')!).length < 1 << 20);
    const above = withPaths(most + 1);
    assert.equal(routesIn(above), 2);
    const problem = above.problems.find(({ reason }) => reason === 'OverBudget');
    assert.match(problem!.message, /needs 50001 entries .* may use 50000/);
  });

  it('does not expand routes that would be millions of entries, and names their namespace', () => {
    const gateway = gatewayOf(
      'a/front',
      times(64, (i) => ({ port: 9_000 + i })),
    );
    const rules = times(2, (rule) => ({
      matches: times(64, (i) => ({ path: { value: `/${rule}/${i}` } })),
      backendRefs: times(16, (i) => ({ name: `missing-${i}`, port: 80 })),
    }));
    const hosts = times(16, (i) => `${i}.org`);
    const table = tableOf(
      gateway,
      ...times(10, (i) => httpRouteOf(`a/r${i}`, 'a/front', hosts, rules)),
    );
    assert.equal(routesIn(table), 2);
    const proxy = { usage: table.usage, rejected: [], invalidReservations: [] };
    const [finding] = ingressCheck({ proxy } as Partial<Examination> as Examination);
    assert.match(finding!.sentence, /: a 1280 \(objects over its share: 10\), z 11$/);
  });

  it('counts the text that each path repeats', () => {
    const ranges = times(10_000, (i) => `10.0.${i >> 8}.${i & 255}`).join();
    const withPaths = (count: number) =>
      tableOf(
        ingressOf(
          'a/big',
          times(count, (i) => `x.org/${i}`),
          { 'denylist-source-range': ranges },
        ),
      );
    assert.deepEqual([routesIn(withPaths(10)), routesIn(withPaths(1_000))], [22, 2]);
  });

  const usageWith = (
    counts: readonly number[],
    inherited: ReadonlyMap<string, number> | undefined,
  ) => {
    const expenses = counts.flatMap((count, n) =>
      times(count, (i) => ({
        owner: { kind: 'Ingress', namespace: `n${n}`, name: `${i}` } as const,
        entries: 1_000,
      })),
    );
    return divideBudget(expenses, inherited).usage.map(({ entries }) => entries / 1_000);
  };

  it('is divided evenly between the namespaces that want more than the others leave', () => {
    assert.deepEqual(usageWith([50, 40, 10], new Map()), [50, 40, 10]);
    assert.deepEqual(usageWith([50, 41, 10], new Map()), [49, 41, 10]);
    assert.deepEqual(usageWith([500, 500, 500, 10], new Map()), [30, 30, 30, 10]);
  });

  it('takes nothing from what a namespace had before the upgrade', () => {
    assert.deepEqual(usageWith([120, 1], undefined), [120, 1]);
    assert.deepEqual(usageWith([121, 1], new Map([['n0', 120_000]])), [120, 1]);
  });

  it('gives sections fewer pods when there are too many, and leaves other namespaces theirs', () => {
    const service = (namespace: string): TestObject => ({
      kind: 'Service',
      object: { metadata: { namespace, name: 'web' }, spec: { ports: [{ port: 80 }] } },
    });
    const many = times(100, (i) =>
      ingressOf(`a/i${i}`, [`${i}.org/`], { 'proxy-read-timeout': `${i + 1}` }),
    );
    const table = tableOf(service('a'), service('z'), ...many);
    const sizesWith = (count: number): readonly number[] => {
      const pods = times(count, (i) => ({ address: '10.0.0.1', port: i + 1, weight: 1 }));
      const site = siteOf(table, ({ namespace }) =>
        namespace === 'a' ? pods : pods.slice(0, 100),
      );
      return [...new Set(site.sections.map(({ servers }) => servers.length))];
    };
    const most = SERVERS_LIMIT / 100 - 1;
    for (const count of [most, most + 1, most * 10])
      assert.deepEqual(sizesWith(count), [most, 100]);
  });

  it('bounds the problems of one object in number and length', () => {
    const paths = times(1_000, (i) => `x.org/${i} `);
    const { problems } = tableOf(ingressOf('a/bad', paths, { 'limit-rps': 'x'.repeat(100_000) }));
    assert.equal(problems.filter(({ reason }) => reason === 'PathNotUnderstood').length, 5);
    assert.ok(problems.every(({ message }) => message.length <= 1_000));
  });
});

describe('a restriction in an annotation', () => {
  const settingsWith = (settings: Readonly<Record<string, string>>) =>
    routeOf(tableOf(ingressOf('a/one', ['x.org/'], settings)), 'x.org', '/')!.settings;

  it('may have its items on several lines, with tabs, and with or without commas', () => {
    const items = ['10.0.0.0/8', '192.0.2.0/24'];
    for (const separator of [',\n', '\n', ',\t', ' , ', ',\r\n', ',,']) {
      const value = ` ${items.join(separator)}${separator}`;
      assert.deepEqual(settingsWith({ 'allowlist-source-range': value }), { sources: items });
      assert.deepEqual(settingsWith({ 'denylist-source-range': value }), { refusedSources: items });
      const cors = {
        'enable-cors': 'true\n',
        'cors-allow-methods': `GET${separator}PUT${separator}`,
      };
      assert.equal(settingsWith(cors).crossOrigin?.methods, 'GET, PUT');
    }
  });

  it('closes the Ingress if it is not understood', () => {
    for (const settings of [
      { 'whitelist-source-range': ',' },
      { 'whitelist-source-range': '10.0.0.0/8\0' },
      { 'denylist-source-range': '10.0.0.0/33' },
      { 'whitelist-source-ranges': '10.0.0.0/8' },
      { 'server-snippet': `${'\n'.repeat(250_000)}x;\n\tdeny all;` },
    ]) {
      assert.equal(settingsWith(settings).answer, 503, Object.keys(settings)[0]);
    }
    assert.deepEqual(settingsWith({ 'enable-cors': 'true', 'cors-allow-origin': ',' }), {});
  });
});
