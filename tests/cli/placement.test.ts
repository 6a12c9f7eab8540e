// Explaining why a pod is pending, and a custom scheduler that places pods by the nodes' free capacity.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Node } from 'kubernetes-types/core/v1.d.ts';
import { allocations } from '../../actors/resources/scheduling/allocation-resource.ts';
import { rebalances } from '../../actors/resources/scheduling/rebalance-resource.ts';
import { explanations } from '../../actors/resources/scheduling/explanation-resource.ts';
import { createObjects } from '../../actors/objects/store/object-store.ts';
import { reconcileJob } from '../../actors/zone/replication/job/job-controller.ts';
import { createSeededRandom, createSystemClock } from '../../runtime/index.ts';
import { ADMIN_TOKEN } from '../actors/api/api-fixture.ts';
import { createMemoryStore } from '../actors/objects/memory-store.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const node = (name: string, cpu: string, change: Partial<Node> = {}): Node => ({
  metadata: { name, labels: {} },
  status: {
    allocatable: { cpu, memory: '8Gi', pods: '10' },
    conditions: [{ type: 'Ready', status: 'True' }],
  },
  ...change,
});

describe('the placement of a pod', () => {
  let api: ApiServer;
  const store = createMemoryStore();
  const objects = createObjects(store);

  before(async () => {
    const parts = {
      store,
      objects,
      mesh: { member: () => undefined, memberNamed: () => undefined },
      clock: createSystemClock(),
    };
    api = await startApiServer({
      store,
      extras: [explanations(parts), allocations(parts), rebalances(parts)],
    });
    const nodes = [
      node('small', '1'),
      node('large', '4'),
      node('closed', '8', { spec: { unschedulable: true } }),
    ];
    await objects.write([
      { type: 'create', kind: 'Namespace', object: { metadata: { name: 'default' } } },
      ...nodes.map((object) => ({ type: 'create', kind: 'Node', object }) as const),
    ]);
  });
  after(() => api.close());

  const create = async (name: string, cpu: string, schedulerName?: string): Promise<void> => {
    const resources = { requests: { cpu } };
    const spec = { schedulerName, containers: [{ name: 'a', image: 'x', resources }] };
    const text = JSON.stringify({ apiVersion: 'v1', kind: 'Pod', metadata: { name }, spec });
    const { code, err } = await api.skein(['create', '-f', '-'], text);
    assert.equal(code, 0, err);
  };

  it('is explained for each node, with what would help', async () => {
    await create('big', '6');
    const { out, err, code } = await api.skein(['why', 'pod/big']);
    assert.equal(code, 0, err);
    assert.match(
      out,
      /^It is pending\. 0\/3 nodes are available: 1 node\(s\) were unschedulable, 2 Insuf/,
    );
    assert.match(
      out,
      /closed +node\(s\) were unschedulable +allow new pods: skein uncordon closed/,
    );
    assert.match(out, /large +Insufficient cpu +the pod requests 6, and 4 is free/);
    const none = await api.skein(['why', 'pod/nobody']);
    assert.notEqual(none.code, 0);
    assert.match(none.err, /nobody/);
  });

  it('is all that a peer without findings explains', async () => {
    const { err } = await api.skein(['why', 'node/large']);
    assert.match(err, /explains only pods, Jobs and Deployments: upgrade it/);
  });

  it('is explained for a whole Job, with its position in the queue', async () => {
    const jobNamed = async (name: string, namespace: string, spec: object = {}): Promise<void> => {
      const resources = { requests: { cpu: '6' } };
      const containers = [{ name: 'a', image: 'x', resources }];
      const template = { spec: { restartPolicy: 'Never', containers } };
      const annotations = { 'skein.dev/gang': 'true' };
      const metadata = { name, namespace, annotations };
      const job = { apiVersion: 'batch/v1', kind: 'Job', metadata, spec: { template, ...spec } };
      const made = await api.skein(['create', '-f', '-'], JSON.stringify(job));
      assert.equal(made.code, 0, made.err);
      const moment = { nowMs: Date.now(), random: createSeededRandom(1) };
      const { writes } = reconcileJob(objects.view, `Job/${namespace}/${name}`, moment);
      const written = await objects.write(writes);
      assert.ok(written.ok);
    };
    const secret = { metadata: { name: 'secret' } };
    await objects.write([{ type: 'create', kind: 'Namespace', object: secret }]);
    await jobNamed('first', 'secret');
    await jobNamed('second', 'default', { parallelism: 2, completions: 2 });
    await jobNamed('later', 'default', { suspend: true });
    const first = objects.view.get('Job', 'secret', 'first')!;
    const metadata = { ...first.metadata, creationTimestamp: '2026-01-01T00:00:00Z' };
    await objects.write([{ type: 'update', kind: 'Job', object: { ...first, metadata } }]);
    const { out, err, code } = await api.skein(['why', 'job/second']);
    assert.equal(code, 0, err);
    const line =
      /^Pods: 0 running, 2 waiting for a node, 0 of 2 succeeded\. It is number 2 of 2 in the queue, behind secret\/first\. All 2 pods must start together, and there is capacity for 0\. 0\/3 nodes are available: .*2 Insufficient cpu/;
    assert.match(out, line);
    assert.match(out, /large +Insufficient cpu +the pod requests 6, and 4 is free/);
    const later = await api.skein(['why', 'job/later']);
    assert.match(later.out, /^It is suspended/);
    const json = await api.skein(['why', 'job/second', '-o', 'json']);
    const { status } = JSON.parse(json.out) as { status: { queue: object } };
    const before = [{ namespace: 'secret', name: 'first' }];
    assert.deepEqual(status.queue, { place: 2, length: 2, before });
    const wrong = await api.skein(['annotate', 'job/second', 'skein.dev/gang=yes', '--overwrite']);
    assert.match(wrong.err, /"yes": supported values: "false", "true"/);
  });

  it('can change while it runs, once rebalancing is on', async () => {
    const asked = async (...words: readonly string[]): Promise<string> => {
      const { out, err, code } = await api.skein(['rebalance', ...words]);
      assert.equal(code, 0, err);
      return out;
    };
    assert.match(await asked(), /^Pods stay where they are\.\n0 would benefit from a move\.\n$/);
    assert.match(await asked('--plan'), /^No pod would benefit from a move\.\n$/);
    assert.match(await asked('--on'), /^Pods are moved to better nodes, one at a time\./);
    assert.match(await asked('-o', 'json'), /"enabled": true/);
    assert.match(await asked('--off'), /^Pods stay where they are\./);
    const { err, code } = await api.skein(['rebalance', '--on', '--off']);
    assert.notEqual(code, 0);
    assert.match(err, /Specify at most one of --plan, --on and --off/);
  });

  it('can be decided by a scheduler of 50 lines that sees what is free', async () => {
    const authority = join(api.directory, 'ca.crt');
    writeFileSync(authority, api.authority);
    for (const name of ['one', 'two', 'three']) await create(name, '600m', 'packer');
    const environment = { API: api.server, TOKEN: ADMIN_TOKEN, NODE_EXTRA_CA_CERTS: authority };
    const child = spawn(process.execPath, ['examples/scheduler.mjs'], {
      env: { ...process.env, ...environment },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    try {
      const nodeOf = (name: string): string | undefined =>
        objects.view.get('Pod', 'default', name)?.spec?.nodeName;
      await new Promise<void>((done) => {
        const stop = objects.view.watch(['Pod'], () => {
          if (['one', 'two', 'three'].some((name) => nodeOf(name) === undefined)) return;
          stop();
          done();
        });
      });
      const places = ['one', 'two', 'three'].map((name) => nodeOf(name));
      // The small node is the fullest that has room for one, and the others follow to the large one.
      assert.equal(places.filter((place) => place === 'small').length, 1);
      assert.equal(places.filter((place) => place === 'large').length, 2);
    } finally {
      child.kill();
    }
    const { out } = await api.skein(['get', 'allocations']);
    assert.match(out, /large +2800m +8Gi +8/);
  });
});
