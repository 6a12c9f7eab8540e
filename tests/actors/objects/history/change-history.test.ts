// What the change history says about a write, its limits, and who may read it.

import { deepEqual, doesNotMatch, equal, ok } from 'node:assert/strict';
import type { ExtraRequest } from '../../../../actors/api/extra-resources.ts';
import type { KindId } from '../../../../actors/kinds/kinds.ts';
import {
  extendHistory,
  historyRecords,
} from '../../../../actors/objects/history/change-history.ts';
import type { ChangeObject, RecordedChange } from '../../../../actors/objects/history/change.ts';
import { fieldText } from '../../../../actors/objects/history/field-changes.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { changeResource } from '../../../../actors/resources/history/change-resource.ts';
import { createFixture } from '../../api/api-fixture.ts';
import { createMemoryStore } from '../memory-store.ts';
import { holdingOf } from '../../../../actors/light-peers/partial-replica-kinds.ts';
import { changeOf } from '../../../../actors/objects/history/recorded-writes.ts';
import { viewOf } from '../view-of.ts';

const ENVIRONMENTS = Object.entries({ '0123456789': 'VALUE1', abcdef0123: 'VALUE2' }).map(
  ([hash, value]) => ({
    kind: 'Secret' as const,
    object: {
      metadata: { namespace: 'shop', name: `web-env-${hash}` },
      data: { SAME: 'VALUE', GREETING: value },
    },
  }),
);

const changed = (
  kind: KindId,
  before: object,
  after: object,
  timeMs = 0,
  name = 'web',
): RecordedChange | undefined =>
  changeOf(
    {
      kind,
      user: 'anna',
      before: { metadata: { name }, ...before },
      after: { metadata: { namespace: 'shop', name }, ...after },
      isDeletion: false,
    },
    timeMs,
    viewOf(ENVIRONMENTS),
  );
const running = (image: string, env: readonly object[] = []) => ({
  spec: { template: { spec: { containers: [{ name: 'main', image, env }] } } },
});
const rollout = (timeMs: number, name?: string, image = 'web:2'): RecordedChange =>
  changed('Deployment', running('web:1'), running(image), timeMs, name)!;

describe('the change history', () => {
  it('names each changed field with both values', () => {
    const change = changed(
      'Deployment',
      running('web:1', [{ name: 'OLD', value: '1' }]),
      running(`web:2@sha256:${'a'.repeat(64)}`, [{ name: 'NEW', value: '2' }]),
    );
    deepEqual(change?.fields.map(fieldText), [
      `main.image web:1 → web:2@sha256:${'a'.repeat(12)}`,
      'main.env.NEW set to 2',
      'main.env.OLD removed',
    ]);
  });

  it('has the keys of a Secret, and none of its values', () => {
    const metadata = {
      name: 'db',
      annotations: { 'kubectl.kubernetes.io/last-applied-configuration': 'VALUE' },
    };
    const change = changed(
      'Secret',
      { data: { a: 'VALUE1', b: 'VALUE2', c: 'VALUE' } },
      { metadata, data: { a: 'VALUE3', c: 'VALUE' } },
    );
    deepEqual(change?.fields.map(fieldText), ['key a', 'key b removed']);
    doesNotMatch(JSON.stringify(change), /VALUE/);
  });

  it('names the variables that differ between two Secrets of a Compose service', () => {
    const [before, after] = ENVIRONMENTS.map(({ object: { metadata } }) => ({
      spec: {
        template: {
          spec: {
            containers: [{ name: 'web', envFrom: [{ secretRef: { name: metadata.name } }] }],
          },
        },
      },
    }));
    deepEqual(changed('Deployment', before!, after!)?.fields, [
      {
        field: 'variable GREETING',
        before: undefined,
        after: undefined,
        sources: { before: 'web-env-0123456789', after: 'web-env-abcdef0123' },
      },
    ]);
  });

  it('covers machines, kinds without a spec and routes, and has no value of another custom resource', () => {
    const textsOf = (kind: KindId, before: object, after: object): readonly string[] | undefined =>
      changed(kind, before, after)?.fields.map(fieldText);
    const host = (name: string): object => ({ spec: { hostnames: [name] } });
    deepEqual(textsOf('Node', {}, { spec: { unschedulable: true } }), [
      'unschedulable set to true',
    ]);
    deepEqual(textsOf('Role', { rules: [{ verbs: ['get'] }] }, { rules: [{ verbs: ['list'] }] }), [
      'rules.0.verbs get → list',
    ]);
    deepEqual(textsOf('httproutes.gateway.networking.k8s.io', host('a'), host('b')), [
      'hostnames a → b',
    ]);
    deepEqual(textsOf('databases.example.org', host('a'), host('b')), ['hostnames']);
  });

  it('leaves out a write that changes no setting', () => {
    equal(changed('ConfigMap', {}, { metadata: { annotations: { leader: 'b' } } }), undefined);
  });

  it('is limited in all and for each object, and takes a repeated batch once', () => {
    const times = Array.from({ length: 200 }, (_, at) => at + 1);
    const busy = extendHistory(
      [rollout(0, 'db')],
      times.map((timeMs) => rollout(timeMs)),
    );
    deepEqual([busy.length, busy[0], busy.at(-1)?.name], [21, rollout(200), 'db']);
    deepEqual(extendHistory(busy, [rollout(200)]), busy);
    equal(
      extendHistory(
        [],
        times.map((timeMs) => rollout(timeMs, `w${timeMs}`)),
      ).length,
      100,
    );
    const large = extendHistory(
      [],
      times.map((timeMs) => rollout(timeMs, `${timeMs}`.repeat(80), 'x'.repeat(9_000))),
    );
    ok(JSON.stringify(large).length < 33_000);
  });

  it('is not sent to light peers', () => {
    equal(holdingOf(historyRecords.at('shop').key), 'needed');
  });

  it('shows only kinds that the user may list, and nothing of an earlier namespace of the same name', async () => {
    const store = createMemoryStore();
    const { json } = await createFixture({ store });
    await json('POST', '/api/v1/namespaces', { metadata: { name: 'default' } });
    const { view } = createObjects(store);
    const changes = [rollout(2), changed('Secret', {}, { data: { a: '' } })!];
    const kindsFor = async (namespaceUid: string, hidden: string): Promise<readonly string[]> => {
      await store.transact({
        compare: [],
        success: [historyRecords.at('default').put({ namespaceUid, changes })],
      });
      const may: ExtraRequest['may'] = ({ resource, namespace }) =>
        namespace === 'default' && resource !== hidden;
      const request = { namespace: '', query: new URLSearchParams(), may } as ExtraRequest;
      const reply = await changeResource(store, view).handler(request);
      ok(reply.ok && 'body' in reply.value);
      return (reply.value.body as { items: readonly ChangeObject[] }).items.map(
        ({ status }) => status.kind,
      );
    };
    const uid = view.get('Namespace', '', 'default')!.metadata.uid;
    deepEqual(await kindsFor(uid, ''), ['Secret', 'Deployment']);
    deepEqual(await kindsFor(uid, 'secrets'), ['Deployment']);
    deepEqual(await kindsFor('earlier', ''), []);
  });
});
