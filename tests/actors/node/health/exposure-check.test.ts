// What the doctor lists as reachable from outside, and which commands it suggests for each firewall.

import assert from 'node:assert/strict';
import {
  databaseCheck,
  exposedPorts,
} from '../../../../actors/node/health/checks/exposure-check.ts';
import { openingRemedy, openingsOf } from '../../../../actors/objects/routing/firewall-remedies.ts';
import type { Examination } from '../../../../actors/node/health/examination.ts';
import type { MachineSurvey } from '../../../../actors/node/health/machine-survey.ts';
import { publishedPorts } from '../../../../actors/node/health/published-ports.ts';

const service = {
  metadata: { namespace: 'shop', name: 'db' },
  spec: { ports: [{ port: 5432, nodePort: 30432 }] },
  status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } },
};
const published = publishedPorts(
  {
    get: () => undefined,
    list: (kind: string) => (kind === 'Service' ? [service] : []),
  } as never,
  true,
);

const machineWith = (firewall: Partial<MachineSurvey['firewall']>): MachineSurvey => ({
  engines: ['cri'],
  sockets: [],
  firewall: { openPorts: [], denied: [], ...firewall },
});

function reported(
  ...denied: readonly { last: number; isForAll: boolean; family?: string }[]
): readonly string[] {
  const machine = machineWith({
    denied: denied.map((one) => ({ family: 'ip', protocol: 'tcp', first: 5432, ...one })),
  });
  const examination = { peers: [{ name: 'a', machine }], published } as unknown as Examination;
  return [
    ...exposedPorts(examination).map(
      ({ port, isRestricted }) => `${port}${isRestricted ? ' some' : ''}`,
    ),
    ...databaseCheck(examination).map(({ severity, about }) => `${severity} ${about}`),
  ];
}

describe('ports that are reachable from outside', () => {
  const note = 'note Service shop/db';

  it('include the node port of a database whose own port is denied', () => {
    assert.deepEqual(reported(), ['5432', '30432', note]);
    assert.deepEqual(reported({ last: 5432, isForAll: true }), ['30432', note]);
  });

  it('cause no warning if they are denied, in the family of the Service', () => {
    assert.deepEqual(reported({ last: 40000, isForAll: true }), []);
    assert.deepEqual(reported({ last: 40000, isForAll: false }), ['5432 some', '30432 some']);
    assert.deepEqual(reported({ last: 40000, isForAll: true, family: 'ip6' }), [
      '5432',
      '30432',
      note,
    ]);
  });
});

describe('the remedy for closed ports', () => {
  it('fits the firewall, and covers UDP', () => {
    const remedy = (kind: string): string =>
      openingRemedy(machineWith({ kind }), openingsOf([7460, 80], 7460));
    assert.equal(remedy('ufw'), 'ufw allow 7460,80/tcp && ufw allow 7460/udp');
    assert.match(remedy('firewalld'), /^firewall-cmd .*=7460\/udp && firewall-cmd --reload$/);
    assert.doesNotMatch(
      `${remedy('nftables')} ${remedy('iptables')} ${remedy('')}`,
      /ufw|firewall-cmd/,
    );
  });
});
