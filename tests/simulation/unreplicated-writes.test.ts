// A partitioned home zone keeps accepting writes. When it reconnects, another zone is the home zone and receives them.

import { equal, ok } from 'node:assert/strict';
import { charterOf } from '../../actors/objects/federation/charter.ts';
import { storedUnreplicatedWrites } from '../../actors/zone/federation/mirroring/unreplicated-writes.ts';
import { call, type ApiAnswer, type ApiCall } from './api-client.ts';
import { raiseZones } from './federated-zones.ts';

const NAMES = ['aws', 'office', 'paris'];
const NOTES = '/api/v1/namespaces/shop/configmaps';

describe('a home that was cut off', () => {
  it('hands in what it wrote alone, unless somebody changed that since', async () => {
    const zones = await raiseZones(21, { aws: 1, office: 1, paris: 1 });
    const ask = async (zone: string, asked: ApiCall): Promise<ApiAnswer> => {
      let answer: ApiAnswer | undefined;
      const cluster = zones.of(zone);
      void call(cluster, cluster.up()[0]!, asked).then((given) => (answer = given));
      await zones.until(`an answer to ${asked.path}`, () => answer !== undefined, 30_000);
      ok(answer!.status < 300, `${asked.path}: ${answer!.status} ${answer!.body?.message}`);
      return answer!;
    };
    const post = (path: string, body: unknown) => ask('paris', { method: 'POST', path, body });
    const edit = (zone: string, name: string, text: string) =>
      ask(zone, { method: 'PATCH', path: `${NOTES}/${name}`, body: { data: { text } } });
    const textAt = (zone: string, name: string): string | undefined =>
      zones.of(zone).up()[0]!.life.peer.objects.view.get('ConfigMap', 'shop', name)?.data?.['text'];
    const everywhere = (name: string, text: string) => (): boolean =>
      NAMES.every((zone) => textAt(zone, name) === text);
    const charterAt = (zone: string) => charterOf(zones.of(zone).up()[0]!.life.peer.store.view);

    await post('/api/v1/namespaces', { metadata: { name: 'shop' } });
    await post('/apis/skein.dev/v1/namespaces/shop/placements', {
      metadata: { name: 'placement' },
    });
    const apiGroup = 'rbac.authorization.k8s.io';
    await post(`/apis/${apiGroup}/v1/namespaces/shop/rolebindings`, {
      metadata: { name: 'zone-administrators' },
      roleRef: { apiGroup, kind: 'ClusterRole', name: 'admin' },
      subjects: NAMES.map((zone) => ({
        apiGroup,
        kind: 'Group',
        name: `zone:${zone}:system:masters`,
      })),
    });
    for (const name of ['alone', 'both']) {
      await post(NOTES, { metadata: { name }, data: { text: 'old' } });
    }
    await zones.until('all have the notes', everywhere('both', 'old'), 30_000);
    await zones.until('three zones vote', () => charterAt('aws')?.voters.length === 3, 120_000);

    for (const other of ['aws', 'office']) zones.cut('paris', other);
    await zones.until(
      'another zone is the home',
      () => charterAt('aws')?.namespaces['shop']?.home !== 'paris',
      180_000,
    );
    const { warnings } = await edit('paris', 'alone', 'late');
    equal(warnings.length, 1);
    await edit('paris', 'both', 'late');
    const home = charterAt('aws')!.namespaces['shop']!.home;
    await edit(home, 'both', 'new');

    zones.heal();
    await zones.until('the late edit is everywhere', everywhere('alone', 'late'), 120_000);
    await zones.until('the new home decides', everywhere('both', 'new'), 60_000);
    const kept = storedUnreplicatedWrites(zones.of('paris').up()[0]!.life.peer.store.view);
    equal(kept.length, 1);
    equal(kept[0]![1].why, `${home} has changed it since`);
  });
});
