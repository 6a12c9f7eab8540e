// Which Services have request metrics, and how the counters of HAProxy's workers add up.

import assert from 'node:assert/strict';
import {
  addTraffic,
  COUNTED_SERVICES_LIMIT,
  countedServiceOf,
  parseTraffic,
  retainTotals,
} from '../../../../actors/node/ingress/proxy-traffic.ts';
import type { HttpBackend } from '../../../../actors/objects/ingress/http-routes.ts';

const backend = (service: string, more: Partial<HttpBackend> = {}): HttpBackend => ({
  namespace: 'shop',
  service,
  port: 80,
  weight: 1,
  ...more,
});

const output = (pid: number, requests: number): string =>
  `Pid: ${pid}\n\n# pxname,svname,hrsp_1xx,hrsp_2xx,hrsp_3xx,hrsp_4xx,hrsp_5xx,\n` +
  `web,BACKEND,0,${requests},0,0,0,\n\n# table: latency, type: string\n` +
  `0x1: key=web/0 use=0 exp=0 http_req_cnt=${requests}\n\n`;

describe('the request metrics of the ingress proxy', () => {
  it('name all Services of a split route, and never mix namespaces', () => {
    assert.equal(countedServiceOf([backend('web')]), 'shop/web');
    const split = [backend('web'), backend('canary'), backend('off', { weight: 0 })];
    assert.equal(countedServiceOf(split), 'shop/canary,web');
    assert.equal(
      countedServiceOf([backend('web'), backend('web', { namespace: 'bank' })]),
      undefined,
    );
    assert.equal(countedServiceOf([backend('login', { isAuthServer: true })]), undefined);
    assert.equal(countedServiceOf([]), undefined);
  });

  it('cover a bounded number of Services, of which no namespace can take all', () => {
    const many = Array.from({ length: 5_000 }, (_, i) => ({ name: `s${i}`, service: `big/s${i}` }));
    const early = retainTotals(new Map(), many.slice(-1));
    const totals = retainTotals(early, [...many, { name: 'web', service: 'shop/web' }]);
    assert.equal(totals.size, COUNTED_SERVICES_LIMIT);
    assert.ok(totals.has('shop/web') && totals.has('big/s4999'));
  });

  it('add increases, also if a new worker has already counted more than the old one', () => {
    const sections = [{ name: 'web', service: 'shop/web' }];
    const added = (before: string, now: string): number | undefined =>
      addTraffic(
        retainTotals(new Map(), sections),
        sections,
        parseTraffic(before)!,
        parseTraffic(now)!,
      )
        .get('shop/web')
        ?.at(1);
    assert.equal(added(output(1, 5), output(1, 7)), 2);
    assert.equal(added(output(1, 5), output(2, 7)), 7);
    assert.equal(added(output(1, 2 ** 32 - 1), output(1, 3)), 3);
  });

  it('ignore a response that was cut off', () => {
    const whole = output(1, 125);
    for (let length = 0; length < whole.length; length++) {
      assert.equal(parseTraffic(whole.slice(0, length)), undefined, `${length} characters`);
    }
  });
});
