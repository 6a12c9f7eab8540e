// A restore creates the volumes that pods need together on one machine.

import assert from 'node:assert/strict';
import { holderPod } from '../../../actors/objects/storage/holder-pod.ts';
import { claimsBeside } from '../../../cli/backups/claim-groups.ts';

const mounting = (...claims: readonly string[]): { readonly spec: Record<string, unknown> } => ({
  spec: {
    volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
  },
});

describe('the claims beside a restored claim', () => {
  it('are those that any workload connects with it', () => {
    const objects = [
      { spec: { template: mounting('db', 'logs') } },
      { spec: { jobTemplate: { spec: { template: mounting('logs', 'uploads') } } } },
      mounting('cache'),
      { spec: { volumes: 'a field of a custom kind' } },
      {},
    ];
    assert.deepEqual(claimsBeside('db', objects), ['logs', 'uploads']);
    assert.deepEqual(claimsBeside('cache', objects), []);
  });

  it('are volumes of its holder pod', () => {
    const holder = {
      name: 'holder',
      namespace: 'shop',
      claim: 'db',
      isReadOnly: false,
      node: undefined,
    };
    const { volumes } = holderPod({ ...holder, companions: ['logs'] }).spec!;
    assert.deepEqual(
      volumes!.map((one) => one.persistentVolumeClaim!.claimName),
      ['db', 'logs'],
    );
  });
});
