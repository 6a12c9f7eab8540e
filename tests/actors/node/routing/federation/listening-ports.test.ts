// The ports on which a pod listens become known to other zones, although nothing declares them.

import assert from 'node:assert/strict';
import type { Stored } from '../../../../../actors/kinds/kinds.ts';
import { LISTENING, withListeningPorts } from '../../../../../actors/kinds/pod/listening-ports.ts';
import {
  hasClosingConnection,
  listeningPortsIn,
} from '../../../../../actors/node/containers/cri/socket-tables.ts';
import { describePod } from '../../../../../actors/objects/federation/endpoint-reports.ts';

const table = (...sockets: readonly string[]): string =>
  [
    '  sl  local_address rem_address   st',
    ...sockets.map((socket, index) => `   ${index}: ${socket} 00000000:00000000`),
  ].join('\n');

const podWith = (message: string): Stored<'Pod'> =>
  ({
    metadata: { name: 'db', namespace: 'shop' },
    spec: { containers: [{ name: 'db', ports: [{ name: 'main', containerPort: 80 }] }] },
    status: { conditions: [{ type: LISTENING, status: 'True', message }] },
  }) as Stored<'Pod'>;

describe('the connections of a pod', () => {
  it('are closing until the other side has acknowledged their end', () => {
    const states = ['01', '04', '05', '06', '09', '0A', '0B'];
    const isClosing = (state: string): boolean =>
      hasClosingConnection(table(`0201F40A:1538 0301F40A:C350 ${state}`));
    assert.deepEqual(states.filter(isClosing), ['04', '09', '0B']);
  });
});

describe('the listening ports of a pod', () => {
  it('are those that another pod can reach', () => {
    const tcp = table(
      '00000000:1538 00000000:0000 0A',
      '0100007F:22B8 00000000:0000 0A',
      '0201F40A:1538 0301F40A:C350 01',
      `${'0'.repeat(32)}:0050 ${'0'.repeat(32)}:0000 0A`,
      `${'0'.repeat(24)}01000000:0051 ${'0'.repeat(32)}:0000 0A`,
      `${'0'.repeat(16)}FFFF00000100007F:0052 ${'0'.repeat(32)}:0000 0A`,
    );
    assert.deepEqual(
      listeningPortsIn(tcp, 'TCP').map(({ port }) => port),
      [5432, 80],
    );
    const udp = table('00000000:0035 00000000:0000 07', '00000000:C350 00000000:0000 07');
    assert.deepEqual(listeningPortsIn(udp, 'UDP'), [{ protocol: 'UDP', port: 53 }]);
  });

  it('are written only when there is a new one, and at most 32 of them', () => {
    const pod = podWith('5432/TCP');
    assert.equal(withListeningPorts(pod, []), undefined);
    assert.equal(withListeningPorts(pod, [{ protocol: 'UDP', port: 53 }]), '5432/TCP,53/UDP');
    const many = Array.from(
      { length: 99 },
      (_, index) => ({ protocol: 'TCP', port: index + 1 }) as const,
    );
    assert.equal(withListeningPorts(podWith(withListeningPorts(pod, many)!), many), undefined);
  });

  it('are described to other zones beside the declared ones', () => {
    assert.deepEqual(describePod(podWith('80/TCP,5432/TCP')).declared, [
      { name: 'main', protocol: 'TCP', port: 80 },
      { name: '', protocol: 'TCP', port: 5432 },
    ]);
  });
});
