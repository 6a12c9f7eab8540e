// Public addresses: the flag, what a zone reports to others, and what a status lists.

import assert from 'node:assert/strict';
import {
  addressesReport,
  createRemoteAddresses,
  reportedAddresses,
  statusAddresses,
} from '../../../../actors/objects/global-dns/public-addresses.ts';
import { publicAddressesOf } from '../../../../cli/machines/host/address-flags.ts';
import type { Arguments } from '../../../../cli/shell/flags.ts';
import { viewOf } from '../view-of.ts';
import { federatedStore } from './federated-store.ts';

const [OWN, PRIVATE, LONDON, OSLO] = ['192.0.2.1', '10.0.0.2', '198.51.100.1', '203.0.113.1'];
const web = {
  metadata: { namespace: 'shop', name: 'web' },
  status: { loadBalancer: { ingress: [OWN, PRIVATE, LONDON].map((ip) => ({ ip })) } },
};
const view = viewOf([
  {
    kind: 'Node',
    object: {
      metadata: { name: 'm1' },
      status: { addresses: [{ type: 'ExternalIP', address: OWN }] },
    },
  },
  { kind: 'Ingress', object: web },
]);

describe('public addresses', () => {
  it('are one address of each family that clients can reach, or none', () => {
    const parse = (...texts: string[]): unknown =>
      publicAddressesOf({ texts: () => texts } as unknown as Arguments);
    assert.deepEqual(
      [parse(), parse('none'), parse(PRIVATE, '2001:DB8:0::1')],
      [undefined, [], [PRIVATE, '2001:db8::1']],
    );
    for (const texts of [
      '',
      'example.org',
      '0.0.0.0',
      '127.0.0.1',
      '::',
      'fe80::1',
      '224.0.0.1',
      `${OWN}/32`,
      `${OWN} ${OSLO}`,
      `${OWN} none`,
    ]) {
      assert.throws(() => parse(...texts.split(' ')), { exitCode: 2 }, texts);
    }
  });

  it('are reported only by their own zone', () => {
    assert.deepEqual(reportedAddresses(view, 'shop'), {
      'Ingress/web': [OWN],
    });
  });

  it('count while their zone is reachable and not evacuated', () => {
    const reports = {
      [addressesReport.key('london', 'shop')]: JSON.stringify({ 'Ingress/web': [LONDON] }),
      [addressesReport.key('oslo', 'shop')]: JSON.stringify({ 'Ingress/web': [OSLO] }),
    };
    const remote = (lost: string, drained: string): unknown => {
      const zones = ['london', 'oslo'].map((name) => ({
        name,
        isReachable: name !== lost,
        sinceMs: 0,
        report: undefined,
        roundTripMs: 1,
      }));
      const links = { zones: () => zones, onZones: () => () => undefined };
      return createRemoteAddresses(federatedStore(reports, drained), links).of('Ingress', web);
    };
    assert.deepEqual(
      [remote('', ''), remote('oslo', ''), remote('', 'london')],
      [[[LONDON], [OSLO]], [[LONDON]], [[OSLO]]],
    );
  });

  it('replace private addresses in a status, where every zone gets a share', () => {
    assert.deepEqual(statusAddresses(view, [PRIVATE], []), [PRIVATE]);
    assert.deepEqual(statusAddresses(view, [PRIVATE, OWN], []), [OWN]);
    assert.deepEqual(statusAddresses(view, [PRIVATE], [[LONDON]]), [LONDON]);
    const many = Array.from({ length: 16 }, (_, i) => `198.51.100.${i}`);
    const listed = statusAddresses(view, [OWN], [many, [OSLO]]);
    assert.deepEqual(
      [listed.length, listed.includes(OWN), listed.includes(OSLO)],
      [16, true, true],
    );
  });
});
