// The API requests that the dashboard sends for actions on a workload.

import { deepEqual, equal } from 'node:assert/strict';
import {
  canRoll,
  canScale,
  deleteAction,
  needOf,
  scaleAction,
  undoAction,
} from '../../../cli/dashboard/actions.ts';
import { workloadsOf } from '../../../cli/dashboard/workloads.ts';

const workloadOf = (kind: string, namespace = 'shop') =>
  workloadsOf(
    { pods: [], controllers: { [kind]: [{ metadata: { name: 'web', namespace } }] } },
    () => 'well',
  )[0]!;

describe('the actions of the dashboard', () => {
  it('are requests with the permission that they need and the equivalent command', () => {
    const web = workloadOf('Deployment');
    const scaled = scaleAction(web, 3);
    equal(scaled.path, '/apis/apps/v1/namespaces/shop/deployments/web/scale');
    equal(scaled.command, 'skein scale deploy/web -n shop --replicas 3');
    deepEqual(needOf(web, 'patch', 'scale'), {
      verb: 'patch',
      group: 'apps',
      resource: 'deployments',
      subresource: 'scale',
      namespace: 'shop',
      name: 'web',
    });
    const pod = workloadOf('Pod', 'default');
    equal(deleteAction(pod).command, 'skein delete pod/web');
    equal(needOf(pod, 'delete').group, '');
    equal(undoAction(web, 4, {}).command, 'skein rollout undo deploy/web -n shop --to-revision 4');
  });

  it('are offered only where the kind has them', () => {
    const offered = ['Deployment', 'StatefulSet', 'DaemonSet', 'Job'].map((kind) => {
      const workload = workloadOf(kind);
      return [canScale(workload), canRoll(workload)];
    });
    deepEqual(offered, [
      [true, true],
      [true, true],
      [false, true],
      [false, false],
    ]);
  });
});
