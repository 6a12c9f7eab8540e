// The machines of a zone and its quorum.

import { deepEqual, equal } from 'node:assert/strict';
import { priceText } from '../../../cli/dashboard/amounts.ts';
import { capacityText, machinesOf, quorumOf } from '../../../cli/dashboard/machines.ts';
import type { Node, Peer } from '../../../cli/dashboard/objects.ts';

const node = (name: string, status = 'True'): Node => ({
  metadata: { name, annotations: { 'skein.dev/price': '0.1' } },
  status: { conditions: [{ type: 'Ready', status }], capacity: { cpu: '1500m', memory: '8Gi' } },
});

const peer = (name: string, state = 'alive', role = 'voter'): Peer => ({
  metadata: { name },
  status: { state, role, price: '9', load: { cpu: 0.5 } },
});

describe('the machines on the dashboard', () => {
  it('have the worse of their own state and their findings, the least healthy first', () => {
    const machines = machinesOf(
      [node('m10'), node('m9'), node('full'), node('off', 'Unknown')],
      [
        peer('m9'),
        peer('off', 'dead'),
        peer('gone', 'removed'),
        { ...peer('w'), spec: { witness: true } },
      ],
      new Map(),
      (id) => (id === '/Node/full' ? 'attention' : 'well'),
    );
    deepEqual(
      machines.map(({ name, health, word, cpu }) => [name, health, word, cpu]),
      [
        ['off', 'fault', 'unavailable', undefined],
        ['full', 'attention', 'ready', undefined],
        ['m9', 'well', 'ready', 0.5],
        ['m10', 'well', 'ready', undefined],
        ['w', 'well', 'witness', 0.5],
      ],
    );
    equal(capacityText(machines), '6 CPU, 32 GiB');
    equal(priceText(machines[2]!.price!), '0.10/h');
  });

  it('say how many voters may still fail', () => {
    const quorum = (...states: readonly string[]) => {
      const peers = [
        ...states.map((state, at) => peer(`m${at}`, state)),
        peer('x', 'alive', 'learner'),
      ];
      return quorumOf(machinesOf([], peers, new Map(), () => 'well'));
    };
    deepEqual(
      [
        quorum('alive'),
        quorum('alive', 'alive', 'alive'),
        quorum('alive', 'alive', 'dead'),
        quorum('alive', 'suspect', 'dead'),
        quorum(),
      ],
      [
        { health: 'well', text: 'Quorum: 1 of 1 voter, none may fail' },
        { health: 'well', text: 'Quorum: 3 of 3 voters, 1 may fail' },
        { health: 'attention', text: 'Quorum: 2 of 3 voters, none may fail' },
        { health: 'fault', text: 'No quorum: 1 of 3 voters' },
        undefined,
      ],
    );
  });
});
