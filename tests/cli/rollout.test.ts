// `skein rollout` for DaemonSets and StatefulSets: status, history and undo.

import assert from 'node:assert/strict';
import { rolloutProgress, type RolledKind } from '../../cli/workloads/rollout/rollout-progress.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const labels = { app: 'agent' };
const templateOf = (image: string) => ({
  metadata: { labels },
  spec: { containers: [{ name: 'main', image }] },
});

describe('a rollout', () => {
  let api: ApiServer;
  before(async () => (api = await startApiServer()));
  after(() => api.close());

  it('reports progress from the status of each kind', () => {
    const rolling = { updateStrategy: { type: 'RollingUpdate' } };
    const cases: [RolledKind, object, object, string | undefined][] = [
      [
        'DaemonSet',
        rolling,
        { desiredNumberScheduled: 3, updatedNumberScheduled: 1 },
        '1 of 3 nodes have the new pod…',
      ],
      [
        'DaemonSet',
        rolling,
        { desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberAvailable: 2 },
        '2 of 3 new pods are available…',
      ],
      [
        'DaemonSet',
        rolling,
        { desiredNumberScheduled: 3, updatedNumberScheduled: 3, numberAvailable: 3 },
        undefined,
      ],
      [
        'StatefulSet',
        { replicas: 3 },
        { currentRevision: 'a', updateRevision: 'b', updatedReplicas: 1 },
        '1 of 3 replicas are new…',
      ],
      [
        'StatefulSet',
        { replicas: 3, updateStrategy: { rollingUpdate: { partition: 2 } } },
        { currentRevision: 'a', updateRevision: 'b', updatedReplicas: 1, readyReplicas: 3 },
        undefined,
      ],
      [
        'StatefulSet',
        { replicas: 3 },
        { currentRevision: 'b', updateRevision: 'b', readyReplicas: 2 },
        '2 of 3 replicas are ready…',
      ],
    ];
    for (const [kind, spec, status, said] of cases) {
      const workload = {
        metadata: { generation: 2 },
        spec,
        status: { observedGeneration: 2, ...status },
      };
      assert.equal(rolloutProgress(kind, workload as never, 'x'), said);
    }
    const late = { metadata: { generation: 3 }, spec: {}, status: { observedGeneration: 2 } };
    assert.match(rolloutProgress('DaemonSet', late, 'x') ?? '', /^Waiting/);
    const byHand = { ...late, spec: { updateStrategy: { type: 'OnDelete' } } };
    assert.throws(() => rolloutProgress('DaemonSet', byHand, 'ds/x'), /OnDelete/);
  });

  it('rolls back to a stored template, also for a DaemonSet', async () => {
    const create = async (...objects: object[]): Promise<void> => {
      const input = objects.map((one) => JSON.stringify(one)).join('\n---\n');
      const ran = await api.skein(['create', '-f', '-'], input);
      assert.equal(ran.code, 0, ran.err);
    };
    await create({
      apiVersion: 'apps/v1',
      kind: 'DaemonSet',
      metadata: { name: 'agent' },
      spec: { selector: { matchLabels: labels }, template: templateOf('two') },
    });
    const get = async (path: string): Promise<string> =>
      (await api.skein(['get', 'ds', 'agent', '-o', `jsonpath=${path}`])).out;
    const owner = { apiVersion: 'apps/v1', kind: 'DaemonSet', name: 'agent', controller: true };
    const ownerReferences = [{ ...owner, uid: await get('{.metadata.uid}') }];
    const revision = (number: number, image: string) => ({
      apiVersion: 'apps/v1',
      kind: 'ControllerRevision',
      metadata: { name: `agent-${number}`, labels, ownerReferences },
      revision: number,
      data: { spec: { template: { ...templateOf(image), $patch: 'replace' } } },
    });
    await create(revision(1, 'one'), revision(2, 'two'));
    const history = await api.skein(['rollout', 'history', 'ds/agent']);
    assert.match(history.out, /^REVISION +CHANGE-CAUSE\n1 +<none>\n2 +<none>$/m);
    const undone = await api.skein(['rollout', 'undo', 'ds/agent']);
    assert.match(undone.out, /rolled back to revision 1/, undone.err);
    assert.equal(await get('{.spec.template.spec.containers[0].image}'), 'one');
  });
});
