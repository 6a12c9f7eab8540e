import assert from 'node:assert/strict';
import { addressesToAnnounce } from '../../../mesh/links/own-addresses.ts';

/** What a peer announces that listens on all of these interfaces. */
const announced = (links: Readonly<Record<string, readonly string[]>>): readonly string[] =>
  addressesToAnnounce(
    Object.values(links).flatMap((hosts) => hosts.map((host) => ({ host, port: 1 }))),
    Object.fromEntries(
      Object.entries(links).map(([link, hosts]) => [link, hosts.map((address) => ({ address }))]),
    ),
  );

describe('the addresses that a peer announces', () => {
  it('do not depend on its pods', () => {
    const pods = Array.from({ length: 110 }, (_, at) => [`veth${at}`, ['10.244.0.1']]);
    const links = { lo: ['127.0.0.1'], eth0: ['192.0.2.1'], skein0: ['10.244.0.0'] };
    assert.deepEqual(announced({ ...links, ...Object.fromEntries(pods) }), ['192.0.2.1:1']);
  });

  it('are at most eight, and include the primary address of each interface', () => {
    const eth0 = Array.from({ length: 40 }, (_, at) => `192.0.2.${at + 1}`);
    const all = announced({ eth0, wg0: ['10.0.0.1'] });
    assert.deepEqual([all.length, ...all.slice(0, 2)], [8, '192.0.2.1:1', '10.0.0.1:1']);
  });

  it('are those of a veth interface or of loopback if there is no other', () => {
    assert.deepEqual(announced({ lo: ['127.0.0.1'], veth0: ['192.0.2.1'] }), ['192.0.2.1:1']);
    assert.deepEqual(announced({ lo: ['127.0.0.1'] }), ['127.0.0.1:1']);
  });
});
