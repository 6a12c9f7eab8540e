// Whether a client gets the internal or the public addresses of peers.

import assert from 'node:assert/strict';
import { serversOf, type ServerUse } from '../../../cli/client/peer-servers.ts';

describe('the servers of a kubeconfig', () => {
  const peers = [
    { status: { api: 'https://127.0.0.1', publicApi: 'https://203.0.113.1' } },
    { status: { api: 'https://10.255.0.2', publicApi: 'https://203.0.113.2' } },
    { status: { api: 'https://10.255.0.3' } },
    { status: { api: 'https://10.255.0.4', state: 'left' as const } },
  ];
  const hostsFor = (asked: string, use: ServerUse): string =>
    serversOf(peers, `https://${asked}`, use)
      .map(({ server }) => new URL(server).hostname)
      .join(' ');
  const INTERNAL = '127.0.0.1 10.255.0.2 10.255.0.3';
  const PUBLIC = '203.0.113.1 203.0.113.2 10.255.0.3';

  it('are public if a machine prints it for another computer, or the client came that way', () => {
    assert.deepEqual(
      [hostsFor('127.0.0.1', 'elsewhere'), hostsFor('203.0.113.2', 'here')],
      [PUBLIC, PUBLIC],
    );
  });

  it('stay internal for a client in the private network', () => {
    assert.deepEqual(
      [
        hostsFor('10.255.0.2', 'elsewhere'),
        hostsFor('127.0.0.1', 'here'),
        hostsFor('203.0.113.2', 'internal'),
      ],
      [INTERNAL, INTERNAL, INTERNAL],
    );
  });
});
