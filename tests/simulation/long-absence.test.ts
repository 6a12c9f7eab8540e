// A zone that was down during many changes catches up, and kills nothing that it finds running.

import { deepEqual, ok } from 'node:assert/strict';
import { call, type ApiCall } from './api-client.ts';
import type { Cluster } from './cluster.ts';
import { raiseZones } from './federated-zones.ts';

const CHANGES = 200;
const COPIES = 6;
const AWAY_MS = 20 * 60_000;
const labels = { app: 'web' };
const container = { name: 'main', image: 'none', command: ['simulate'] };

const viewOf = (cluster: Cluster) => cluster.up()[0]?.life.peer.objects.view;
const notesIn = (cluster: Cluster): readonly string[] =>
  (viewOf(cluster)?.list('ConfigMap', 'shop') ?? []).map(
    ({ metadata, data }) => `${metadata?.name} ${data?.['text']}`,
  );

describe('a zone that was away for long', () => {
  it('has all objects within two minutes, and its copies within ten, and ends none that still run', async () => {
    const zones = await raiseZones(31, { office: 1, paris: 1 });
    const [office, paris] = [zones.of('office'), zones.of('paris')];
    const ask = async (asked: ApiCall): Promise<void> => {
      let status = 0;
      void call(paris, paris.up()[0]!, asked).then((answer) => (status = answer.status));
      await zones.until(`an answer to ${asked.path}`, () => status !== 0, 20_000);
      ok(status < 300, `${asked.path}: ${status}`);
    };
    const post = (path: string, body: unknown) => ask({ method: 'POST', path, body });
    const ready = (cluster: Cluster): number =>
      viewOf(cluster)?.get('Deployment', 'shop', 'web')?.status?.availableReplicas ?? 0;
    const podsIn = (cluster: Cluster): readonly string[] =>
      (viewOf(cluster)?.list('Pod', 'shop') ?? []).map(({ metadata }) => metadata?.uid ?? '');

    await post('/api/v1/namespaces', { metadata: { name: 'shop' } });
    const placement = { metadata: { name: 'placement' }, spec: { prefer: 'even' } };
    await post('/apis/skein.dev/v1/namespaces/shop/placements', placement);
    const spec = {
      replicas: COPIES,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
    };
    await post('/apis/apps/v1/namespaces/shop/deployments', { metadata: { name: 'web' }, spec });
    const isSettled = (): boolean =>
      podsIn(office).length > 0 &&
      podsIn(office).length + podsIn(paris).length === COPIES &&
      ready(office) === COPIES;
    await zones.until('all copies run, some in each zone', isSettled, 60_000);
    const both = [office, paris];
    const counts = (): string => both.map((cluster) => podsIn(cluster).length).join();
    const [before, shares] = [podsIn(office), counts()];

    // The peers are down, and their pods keep running.
    for (const member of office.members()) office.crash(member);
    for (let i = 0; i < CHANGES; i++) {
      const metadata = { name: `note-${i}` };
      await post('/api/v1/namespaces/shop/configmaps', { metadata, data: { text: String(i) } });
    }
    await zones.pass(AWAY_MS);

    for (const member of office.members()) office.start(member);
    await zones.until(
      'the office has all objects',
      () => notesIn(office).length >= CHANGES && notesIn(office).join() === notesIn(paris).join(),
      120_000,
    );
    ok(counts() !== shares, 'the other zone runs all copies');
    const isAsBefore = (): boolean => counts() === shares && ready(office) === COPIES;
    await zones.until('each has its copies', isAsBefore, 600_000);
    deepEqual(podsIn(office), before);
  });
});
