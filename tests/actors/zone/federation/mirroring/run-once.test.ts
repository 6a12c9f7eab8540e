// Workloads that run once run in only one zone, whichever zone is the namespace's home zone.

import assert from 'node:assert/strict';
import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import { mirroringDuty } from '../../../../../actors/zone/federation/mirroring/mirroring-actor.ts';
import { controllerDuty } from '../../../../../actors/zone/duties/controller-actor.ts';
import { runOnceStatusController } from '../../../../../actors/zone/federation/distribution/run-once-status.ts';
import { replicationDuties } from '../../../../../actors/zone/replication/replication-duties.ts';
import { NO_USAGE } from '../../replication/cluster.ts';
import { createTiedClusters, SHOP, type TiedClusters } from './federated-clusters.ts';

const labels = { app: 'db' };
const db = {
  spec: {
    serviceName: 'db',
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'db:1' }] } },
  },
};

describe('a StatefulSet of a spread namespace', () => {
  let zones: TiedClusters;
  const pods = (zone: string): number => zones.at(zone).objects.view.list('Pod', SHOP).length;
  const status = (zone: string): StatefulSet['status'] =>
    zones.at(zone).get('StatefulSet', 'db')?.status;

  beforeEach(async () => {
    zones = await createTiedClusters(1, ['paris', 'office', 'aws'], (parts) => [
      mirroringDuty(parts),
      controllerDuty(runOnceStatusController(parts.store), parts.objects),
      ...replicationDuties(parts.store, parts.objects, NO_USAGE, () => undefined),
    ]);
    await zones.at('paris').create('Namespace', SHOP);
    await zones.at('paris').create('StatefulSet', 'db', db);
    zones.share();
    await zones.until('it is seen', () => status('office')?.replicas === 1);
  });

  it('runs in the home zone, and other zones mirror it with its status', async () => {
    await zones.run(5_000);
    assert.deepEqual([pods('paris'), pods('office')], [1, 0]);
    assert.deepEqual(status('office'), status('paris'));
  });

  it('stays where it is when another zone becomes the home, until that zone is removed', async () => {
    zones.share({ home: 'office' });
    await zones.run(5_000);
    await zones.at('office').change('StatefulSet', 'db', { spec: { ...db.spec, replicas: 0 } });
    await zones.until('the change is acted on there', () => pods('paris') === 0);
    await zones.at('office').change('StatefulSet', 'db', { spec: { ...db.spec, replicas: 1 } });
    await zones.until('it runs there', () => pods('paris') === 1);
    assert.equal(pods('office'), 0);
    zones.share({ home: 'office' }, [SHOP], ['office']);
    await zones.until('it runs here', () => pods('office') === 1);
  });

  for (const [removed, started] of [
    ['office', 0],
    ['paris', 1],
  ] as const) {
    it(`has ${started} pods in the third home zone once ${removed} is removed`, async () => {
      for (const home of ['office', 'aws']) {
        await zones.run(3_000);
        zones.share({ home });
      }
      await zones.run(3_000);
      zones.share(
        { home: 'aws' },
        [SHOP],
        ['aws', 'office', 'paris'].filter((zone) => zone !== removed),
      );
      await zones.run(3_000);
      assert.equal(pods('aws'), started);
    });
  }
});
