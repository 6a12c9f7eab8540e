// Handling permanently lost zones, from the command to the charter.

import { equal, match } from 'node:assert/strict';
import { zoneChanges } from '../../actors/resources/federation/zone-change-resource.ts';
import { ok } from '../../runtime/index.ts';
import { createTiedDesks, entryOf } from '../actors/zone/federation/charter/charter-clients.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

describe('lost zones, from the command line', () => {
  const zones = createTiedDesks(['paris', 'office']);
  const charter = zones.desks.get('paris')!;
  let api: ApiServer;

  before(async () => {
    const store = zones.stores.get('paris')!;
    api = await startApiServer({ store, extras: [zoneChanges({ charter })] });
    const tied = await charter.change((now) =>
      ok({ ...now, zones: { ...now.zones, office: entryOf('office') } }),
    );
    equal(tied.ok, true);
  });

  after(() => api.close());

  it('recovers alone only with confirmation, and if most voting zones are unreachable', async () => {
    const unsure = await api.skein(['zones', 'recover']);
    equal(unsure.code, 2);
    match(unsure.err, /confirm with --yes/);
    const needless = await api.skein(['zones', 'recover', '--yes']);
    equal(needless.code, 1);
    match(needless.err, /a majority of voting zones is reachable, so there is nothing to recover/);
  });

  it('removes a zone by name', async () => {
    const unknown = await api.skein(['zones', 'remove', 'rome']);
    equal(unknown.code, 1);
    match(unknown.err, /no zone is named "rome"/);
    const removed = await api.skein(['zones', 'remove', 'office']);
    equal(removed.out, 'office removed, zones now: paris\n');
  });
});
