// Gateway API objects and hand-made endpoints in a spread namespace.

import assert from 'node:assert/strict';
import { GATEWAY_KINDS } from '../../../actors/objects/ingress/gateway/gateway-kinds.ts';
import { job, JOBS, workload } from '../zones/shop.ts';
import { CORE, spreadShop, ZONES, type SpreadShop } from './spread-shop.ts';

const GATEWAYS = '/apis/gateway.networking.k8s.io/v1/namespaces/shop/gateways';
const gateway = (port: number): object => ({
  apiVersion: 'gateway.networking.k8s.io/v1',
  kind: 'Gateway',
  metadata: { name: 'front' },
  spec: { gatewayClassName: 'skein', listeners: [{ name: 'http', port, protocol: 'HTTP' }] },
});

describe('in a spread namespace', () => {
  let shop: SpreadShop;
  before(async () => (shop = await spreadShop(384)));
  const ports = (): string =>
    String(
      ZONES.map((zone) => {
        const found = shop.view(zone).get(GATEWAY_KINDS.Gateway, 'shop', 'front');
        return (found as { spec: { listeners: { port: number }[] } } | undefined)?.spec.listeners[0]
          ?.port;
      }),
    );

  it('a Gateway reaches all zones', async () => {
    await shop.send('london', 'POST', GATEWAYS, gateway(80));
    await shop.until('all zones have it', () => ports() === '80,80,80');
    assert.equal(shop.condition('Ready')?.status, 'True');
  });

  it('hand-made Endpoints are mirrored, without addresses that would reach local pods', async () => {
    const addresses = [{ ip: '192.0.2.7' }, { ip: '10.244.0.9' }];
    const metadata = { name: 'outside' };
    await shop.send('office', 'POST', `${CORE}/services`, {
      metadata,
      spec: { ports: [{ port: 5432 }] },
    });
    await shop.send('office', 'POST', `${CORE}/endpoints`, {
      metadata,
      subsets: [{ addresses, ports: [{ port: 5432 }] }],
    });
    const served = (zone: string): string =>
      String(
        shop
          .view(zone)
          .list('EndpointSlice', 'shop')
          .flatMap(({ endpoints }) => endpoints.flatMap((one) => one.addresses))
          .sort(),
      );
    await shop.until('each zone has slices', () => ZONES.every((zone) => served(zone) !== ''));
    assert.deepEqual(ZONES.map(served), ['10.244.0.9,192.0.2.7', '192.0.2.7', '192.0.2.7']);
    await shop.send('london', 'DELETE', `${CORE}/endpoints/outside`);
    await shop.until('the slices go', () => ZONES.every((zone) => served(zone) === ''));
  });

  it('what stays in one zone gets a warning, and is listed in the Placement', async () => {
    const pod = { metadata: { name: 'debug' }, spec: workload('debug').spec.template.spec };
    const answers = [
      await shop.send('office', 'POST', `${CORE}/pods`, pod),
      await shop.send('office', 'POST', JOBS, job('migrate')),
    ];
    assert.match(
      answers[0]!.warnings.join(),
      /Pod debug stays in zone office: it does not fail over/,
    );
    assert.match(answers[1]!.warnings.join(), /Job migrate stays in zone paris/);
    const expected = 'Only in office: Pod debug. Only in paris: Job migrate.';
    await shop.until('both are listed', () => shop.condition('Spread')?.message === expected);
  });
});
