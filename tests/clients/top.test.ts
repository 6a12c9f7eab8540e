// `kubectl top` of old and new releases, at a peer that does not lead, for pods on all of them.

import assert from 'node:assert/strict';
import type { HorizontalPodAutoscaler } from 'kubernetes-types/autoscaling/v2.d.ts';
import { describe, it } from 'mocha';
import { quantityUnits } from '../../actors/values/quantity.ts';
import type { Client } from '../../cli/client/client.ts';
import { run, temporaryDirectory } from '../e2e/cluster.ts';
import { clientsOrSkip } from './clients.ts';
import { accessWords, useSharedCluster } from './shared-cluster.ts';
import { eventually } from '../until.ts';

const container = (name: string) => ({ name, image: 'none', command: ['sleep', '1000'] });

const web = {
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: {
    replicas: 3,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: {
        terminationGracePeriodSeconds: 1,
        containers: [container('main'), container('side')],
      },
    },
  },
};

const PODS = '/apis/metrics.k8s.io/v1beta1/namespaces/default/pods?labelSelector=app%3Dweb';

describe('kubectl top', function () {
  const shared = useSharedCluster();
  const home = temporaryDirectory();
  const path = '/apis/apps/v1/namespaces/default/deployments';
  const apiOf = ({ cluster, follower } = shared()): Client => cluster.at(follower);

  before(async () => {
    const api = apiOf();
    await api.json({ method: 'POST', path, body: web });
    // A node reports a new container within seconds.
    await eventually(
      async () => (await api.json<{ items: { containers: unknown[] }[] }>({ path: PODS })).items,
      (pods) => pods.length === 3 && pods.every(({ containers }) => containers.length === 2),
    );
  });
  after(async () => {
    await apiOf().json({ method: 'DELETE', path: `${path}/web` });
    home.remove();
  });

  it('shows what autoscalers go by', async () => {
    const scalers = '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers';
    const target = { type: 'AverageValue', averageValue: '1Gi' };
    const body = {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'web' },
      spec: {
        scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
        minReplicas: 3,
        maxReplicas: 4,
        metrics: [{ type: 'Resource', resource: { name: 'memory', target } }],
      },
    };
    const api = apiOf();
    await api.json({ method: 'POST', path: scalers, body });
    const { status } = await eventually(
      () => api.json<HorizontalPodAutoscaler>({ path: `${scalers}/web` }),
      (scaler) => scaler.status?.currentMetrics?.[0]?.resource !== undefined,
    );
    const { averageValue = '0' } = status!.currentMetrics![0]!.resource!.current;
    assert.ok(quantityUnits(averageValue) > 10_000, averageValue);
    assert.equal(status?.currentReplicas, 3);
    await api.json({ method: 'DELETE', path: `${scalers}/web` });
  });

  const AMOUNTS = String.raw`\d+m +\d+Mi`;
  for (const release of ['1.36', '1.20'] as const) {
    it(`shows nodes, pods and containers to ${release}`, async function () {
      const { kubectl } = await clientsOrSkip(this, release);
      const top = async (words: string): Promise<string> => {
        const ran = await run(kubectl, [...accessWords(shared()), 'top', ...words.split(' ')], {
          HOME: home.path,
        });
        assert.equal(ran.code, 0, ran.err);
        return ran.out;
      };
      const nodes = await top('nodes');
      for (const name of ['peer-1', 'peer-2', 'peer-3']) {
        assert.match(nodes, new RegExp(String.raw`^${name} +\d+m +\d+% +\d+Mi +\d+%`, 'm'));
      }
      const pods = await top('pods -l app=web');
      assert.equal(pods.match(new RegExp(String.raw`^web-\S+ +${AMOUNTS}`, 'gm'))?.length, 3, pods);
      const containers = await top('pods --containers -A');
      const line = new RegExp(String.raw`^default +web-\S+ +(main|side) +${AMOUNTS}`, 'gm');
      assert.equal(containers.match(line)?.length, 6, containers);
    });
  }
});
