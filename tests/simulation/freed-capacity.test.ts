// Pods with no grace period are deleted without involving their node. Their allocation must still be released.

import { equal } from 'node:assert/strict';
import { allocationKey } from '../../actors/objects/scheduling/allocation.ts';
import { call } from './api-client.ts';
import { raiseStage } from './stage.ts';
import { ALLOW_MACHINES_CALL } from '../privileged.ts';

const SETS = '/apis/apps/v1/namespaces/default/replicasets';

/** All want the same port of the same node, so only one can be there. */
const setOf = (name: string, node: string) => ({
  metadata: { name },
  spec: {
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        terminationGracePeriodSeconds: 0,
        nodeSelector: { 'kubernetes.io/hostname': node },
        containers: [
          {
            name: 'main',
            image: 'hello',
            command: ['serve'],
            ports: [{ containerPort: 80, hostPort: 8080 }],
          },
        ],
      },
    },
  },
});

describe('a pod without a grace period that its controller deletes', () => {
  it('leaves its room to one that waits, and nothing in the record of its node', async () => {
    const stage = await raiseStage({ seed: 1 });
    const [peer] = stage.cluster.up();
    const { objects, store } = peer!.life.peer;
    const node = objects.view.list('Node')[0]!.metadata.name;
    const statusOf = (app: string) =>
      objects.view.list('Pod', 'default').find(({ metadata }) => metadata?.labels?.['app'] === app)
        ?.status;
    const remove = (name: string): void =>
      void call(stage.cluster, peer!, { method: 'DELETE', path: `${SETS}/${name}` });

    void call(stage.cluster, peer!, ALLOW_MACHINES_CALL);
    await stage.pass(1_000);
    await stage.create(SETS, setOf('first', node));
    await stage.until('the first runs', () => statusOf('first')?.phase === 'Running', 20_000);
    await stage.create(SETS, setOf('second', node));
    const isWaiting = () => statusOf('second')?.conditions?.[0]?.reason === 'Unschedulable';
    await stage.until('the second waits', isWaiting, 20_000);
    remove('first');
    await stage.until('the second runs', () => statusOf('second')?.phase === 'Running', 20_000);
    remove('second');
    const record = () => store.view.get(allocationKey(node));
    await stage.until('the record is empty', () => record() === undefined, 20_000);
    equal(statusOf('second'), undefined);
  });
});
