// A new machine takes the name of one that is out of reach, and whose database with a local volume still runs.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { findCondition } from '../../actors/kinds/meta/conditions.ts';
import { AWAITING_FENCE, isExemptFromLease } from '../../actors/kinds/pod/single-writer.ts';
import { isReady, untilPods } from './cluster.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

const DATABASE = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  serviceName: db
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      nodeSelector: {kubernetes.io/hostname: cyd}
      containers: [{name: main, image: none, command: [sleep, '900'], volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
`;

describe('a single writer with a local volume on real peers', () => {
  let zone: SmallZone;
  before(async () => {
    zone = createSmallZone();
    for (const name of ['ada', 'bob', 'cyd']) await zone.start(name);
    await eventually(
      () => zone.status('ada'),
      ({ voters }) => voters.length === 3,
    );
  });
  after(() => zone.end());

  it("is neither started nor released by a new machine with its node's name", async () => {
    await insist(() => zone.skein('ada', ['apply', '-f', '-'], DATABASE));
    const [before] = (await untilPods(
      zone.at('ada'),
      ([pod]) => pod !== undefined && isReady(pod),
    )) as unknown as readonly Pod[];
    assert.ok(isExemptFromLease(before!));
    await zone.kill('cyd');
    await insist(() => zone.skein('ada', ['peers', 'remove', 'cyd']));
    await zone.start('successor', ['--name=cyd']);

    // Once the new peer runs another pod, it has dealt with all pods of its node.
    const overrides = '{"spec":{"nodeName":"cyd"}}';
    const later = [
      'run',
      'later',
      '--image=none',
      `--overrides=${overrides}`,
      '--command',
      '--',
      'sleep',
      '900',
    ];
    await insist(() => zone.skein('ada', later));
    const pods = await untilPods(zone.at('ada'), (all) =>
      all.some((pod) => pod.metadata?.name === 'later' && isReady(pod)),
    );
    const after = pods.find(({ metadata }) => metadata?.name === 'db-0') as unknown as Pod;
    assert.equal(after.metadata?.uid, before!.metadata?.uid);
    assert.deepEqual(after.status?.containerStatuses, before!.status?.containerStatuses);
    assert.equal(findCondition(after.status?.conditions, AWAITING_FENCE)?.reason, 'FenceUnknown');

    await insist(() => zone.skein('ada', ['delete', 'pod', 'db-0', '--grace-period=0']));
    await untilPods(zone.at('ada'), (all) =>
      all.some(({ metadata }) => metadata?.name === 'db-0' && metadata.uid !== after.metadata?.uid),
    );
  });
});
