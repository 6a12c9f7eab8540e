// Which names a delegated domain has, and which endpoints they resolve to.

import assert from 'node:assert/strict';
import { groupNames } from '../../../../actors/node/global-dns/domain-plan.ts';
import { healthAfter, targetKey } from '../../../../actors/node/global-dns/endpoint-selection.ts';
import type { TargetHealth } from '../../../../actors/node/global-dns/endpoint-selection.ts';
import { publicNames } from '../../../../actors/node/global-dns/public-names.ts';
import { confirmedKey } from '../../../../actors/objects/federation/home-zone.ts';
import { httpRoutes } from '../../../../actors/objects/ingress/route-table.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { DOMAIN, ENDPOINTS, federatedStore } from '../../objects/global-dns/federated-store.ts';
import { classes, gatewayOf, httpRouteOf, ingressOf } from '../../objects/ingress/proxy-objects.ts';
import { viewOf } from '../../objects/view-of.ts';
import type { TestObject } from '../../../stored-objects.ts';

const [PASS, FAIL] = [ok(undefined), failed(new SkeinError('unavailable', 'no response'))];
const ingress = (id: string, ...labels: string[]): TestObject =>
  ingressOf(
    id,
    labels.map((label) => `${label}.${DOMAIN.name}/`),
    {},
    { ingressClassName: 'skein' },
  );

describe('the names of a delegated domain', () => {
  it('are the hosts and namespaces that every zone with a name server has', () => {
    const view = viewOf([
      ...classes(),
      ingress('shop/web', 'www', 'ns1'),
      ingress('north/web', 'north-only', 'duo'),
      ingress('default/web', 'local'),
      ingressOf('shop/other', ['example.com/'], {}, { ingressClassName: 'skein' }),
      gatewayOf('duo/front', [{ port: 8080 }]),
      httpRouteOf('duo/api', 'duo/front', [`*.api.${DOMAIN.name}`]),
    ]);
    const namespaces = ['default', 'duo', 'kube-system', 'north', 'shop'];
    const names = publicNames(federatedStore().view, DOMAIN, httpRoutes(view), namespaces);
    assert.deepEqual(
      names.map(({ name, source, probe, excluded }) => [
        name.replace(`.${DOMAIN.name}`, ''),
        source,
        excluded ? 'excluded' : probe.port,
      ]),
      [
        ['*.api', 'HTTPRoute duo/api', 8080],
        ['duo', 'Namespace duo', 8080],
        ['local', 'Ingress default/web', 'excluded'],
        ['north-only', 'Ingress north/web', 'excluded'],
        ['ns1', 'Ingress shop/web', 'excluded'],
        ['shop', 'Namespace shop', 80],
        ['www', 'Ingress shop/web', 80],
      ],
    );
  });
});

describe('the health of a public endpoint', () => {
  /** One probe every 2 s: `+` passes. Returns the last state. */
  const after = (probes: string): string | undefined =>
    probes
      .split('')
      .reduce<TargetHealth | undefined>(
        (health, one, i) => healthAfter(health, one === '+' ? PASS : FAIL, i * 2_000),
        undefined,
      )?.state;

  it('begins with its first success, and ends with the third failure in a row', () => {
    assert.deepEqual(['--', '---+', '+--+--', '+---'].map(after), [
      'new',
      'healthy',
      'healthy',
      'withdrawn',
    ]);
  });

  it('returns after 30 s of successes without a failure', () => {
    const passes = (count: number): string => '+'.repeat(count);
    assert.deepEqual(
      [`+---${passes(15)}`, `+---${passes(16)}`, `+---${passes(15)}-${passes(15)}`].map(after),
      ['recovering', 'healthy', 'recovering'],
    );
  });
});

describe('the endpoints of a name', () => {
  const probe = { port: 80, protocol: 'http' } as const;
  const confirmed = federatedStore({ [confirmedKey]: '' });
  const answered = (namespace: string, lost: readonly string[], store = confirmed): string => {
    const health = new Map(
      ENDPOINTS.map((one) => [
        targetKey({ ...one, ...probe, address: one.addresses[0]! }),
        healthAfter(undefined, lost.includes(one.zone) ? FAIL : PASS, 0),
      ]),
    );
    const names = [{ name: 'www', namespace, source: '', probe }];
    const [group] = groupNames({ records: store.view, endpoints: ENDPOINTS }, names, health);
    return [...new Set(group!.targets.flatMap((one) => (one.isAnswered ? one.zone : [])))].join();
  };

  it('are the healthy ones in the zones of its namespace, or all of them if none is healthy', () => {
    assert.equal(answered('shop', ['paris']), 'london,oslo');
    assert.equal(answered('duo', []), 'london,paris');
    assert.equal(answered('duo', ['london', 'paris']), 'london,paris');
  });

  it('are not in an evacuated zone, unless no other responds', () => {
    const store = federatedStore({ [confirmedKey]: '' }, 'london');
    assert.equal(answered('shop', [], store), 'oslo,paris');
    assert.equal(answered('shop', ['oslo', 'paris'], store), 'london');
  });

  it('are in other zones while this zone has no lease, unless the database keeps running here', () => {
    assert.equal(answered('shop', [], federatedStore()), 'london,oslo');
    assert.equal(answered('duo', [], federatedStore()), 'london,paris');
  });
});
