// To which machines the kernel lets no volume be replicated outside WireGuard.

import assert from 'node:assert/strict';
import { createPolicyCluster } from '../policies/policy-cluster.ts';
import { ok } from '../../../../../runtime/index.ts';
import { markAllMigrated } from '../../../../../actors/objects/upgrade/migration.ts';
import {
  replicaEncryptionMigration,
  sealReplicas,
} from '../../../../../actors/node/routing/pod-network/replica-encryption.ts';
import { REPLICAS_ADDRESS_KEY } from '../../../../../actors/objects/storage/replicated-volumes.ts';
import type { Ruleset } from '../../../../../actors/node/routing/nftables/ruleset.ts';
import { networkRecord } from '../../../../../actors/objects/routing/zone-network.ts';
import { settle } from '../../../api/api-fixture.ts';

const OWN = '10.0.0.1';

function scene(hasRules = true) {
  const { view, store, put } = createPolicyCluster([]);
  store.apply({ compare: [], success: [markAllMigrated([replicaEncryptionMigration])] });
  for (const [index, address] of [OWN, '10.0.0.2', '93.184.216.2'].entries())
    put('Node', {
      metadata: { name: `m${index}`, annotations: { [REPLICAS_ADDRESS_KEY]: address } },
    });
  const sealed = new Set<string>();
  const rules: Pick<Ruleset, 'change' | 'settled'> = {
    change: (_family, changes) => {
      for (const change of changes) {
        if (change.type === 'element') sealed.add(change.key);
        if (change.type === 'no-element') sealed.delete(change.key);
      }
    },
    settled: () => Promise.resolve(ok(undefined)),
  };
  const seal = sealReplicas({
    store,
    view,
    rules: hasRules ? rules : undefined,
    address: () => OWN,
  });
  const trustLan = (): unknown =>
    store.apply({ compare: [], success: [networkRecord.put({ trustsLan: true })] });
  return { seal, sealed, trustLan };
}

describe('unencrypted replication', () => {
  it('is blocked to all other machines, except those on a trusted LAN', async () => {
    const { sealed, trustLan } = scene();
    assert.deepEqual([...sealed], ['10.0.0.2', '93.184.216.2']);
    trustLan();
    await settle();
    assert.deepEqual([...sealed], ['93.184.216.2']);
  });

  it('is not begun by a machine that has no rules to block it', async () => {
    const { seal, trustLan } = scene(false);
    assert.equal((await seal.protect('10.0.0.2')).ok, false);
    trustLan();
    assert.equal((await seal.protect('10.0.0.2')).ok, true);
  });
});
