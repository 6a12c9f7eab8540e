// A peer without controllers stands in for a bare kube-apiserver, as tests of operators expect it.

import assert from 'node:assert/strict';
import type { ApiList } from '../../cli/client/watch.ts';
import { GEESE } from '../actors/kinds/custom/sample-definitions.ts';
import { EXAMPLE, threeReady, untilPods } from './cluster.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';

describe('a peer without controllers', () => {
  let zone: SmallZone;

  before(async () => {
    zone = createSmallZone();
    await zone.start('one', ['--no-controllers']);
    await insist(() => zone.skein('one', ['apply', '-f', EXAMPLE]));
  });
  after(() => zone.end());

  const count = async (path: string): Promise<number> =>
    (await zone.at('one').json<ApiList>({ path })).items.length;

  it('does what an API server does by itself, and leaves a Deployment alone', async () => {
    await insist(() => zone.skein('one', ['apply', '-f', '-'], JSON.stringify(GEESE)));
    const removal = ['delete', 'crd', GEESE.metadata!.name!, '--ignore-not-found'];
    await insist(() => zone.skein('one', removal));
    await eventually(
      () => count(`${DEFINITIONS}?fieldSelector=metadata.name=${GEESE.metadata!.name}`),
      (left) => left === 0,
    );
    await insist(() => zone.skein('one', ['get', 'service/kubernetes', 'clusterrole/view']));
    assert.equal(await count('/apis/apps/v1/deployments'), 1);
    assert.equal(await count('/apis/apps/v1/replicasets'), 0);
  });

  it('leaves the work to a peer that joins', async () => {
    await zone.start('two');
    await untilPods(zone.at('one'), threeReady());
  });
});
