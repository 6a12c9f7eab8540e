// If only some of a controller's new pods are rejected, it creates the others and reports why some are missing.

import assert from 'node:assert/strict';
import { createAdmissionChain } from '../../../actors/admission/admission.ts';
import { createAdmittedObjects } from '../../../actors/admission/admitted-objects.ts';
import { changeRules } from '../../../actors/api/patch/change-rules.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import type { KindName, KubernetesObject } from '../../../actors/kinds/kinds.ts';
import { completed } from '../../../actors/kinds/write-preparation.ts';
import type { ObjectView, ObjectWrite } from '../../../actors/objects/objects.ts';
import { controllerActor } from '../../../actors/zone/duties/controller-actor.ts';
import type { Controller } from '../../../actors/zone/duties/controller.ts';
import { dutyKey } from '../../../actors/zone/duties/duty.ts';
import { daemonSetController } from '../../../actors/zone/replication/daemon-set/daemon-set-controller.ts';
import { jobController } from '../../../actors/zone/replication/job/job-controller.ts';
import {
  replicaSetController,
  replicationController,
} from '../../../actors/zone/replication/replica-set/replica-set-controller.ts';
import { statefulSetController } from '../../../actors/zone/replication/stateful-set/stateful-set-controller.ts';
import { createSeededRandom, ok } from '../../../runtime/index.ts';
import { createZone, type Zone } from '../zone/duties/zone.ts';
import { testNode } from '../zone/replication/cluster.ts';
import { patchOf, webhook } from './admission-fixture.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';

const labels = { app: 'web' };
const template = { metadata: { labels }, spec: { containers: [{ name: 'main', image: 'a' }] } };
const selector = { matchLabels: labels };
const once = { ...template, spec: { ...template.spec, restartPolicy: 'Never' } };
const create = (kind: KindName, object: KubernetesObject): ObjectWrite => ({
  type: 'create',
  kind,
  object: completed(kind, object as never),
});
/** Each wants three pods at once. */
const owners: readonly (readonly [KindName, Controller, JsonObject])[] = [
  ['ReplicaSet', replicaSetController, { replicas: 3, selector, template }],
  ['ReplicationController', replicationController, { replicas: 3, selector: labels, template }],
  [
    'StatefulSet',
    statefulSetController,
    { replicas: 3, selector, template, serviceName: 'web', podManagementPolicy: 'Parallel' },
  ],
  ['DaemonSet', daemonSetController, { selector, template }],
  [
    'Job',
    jobController,
    { parallelism: 3, completions: 3, manualSelector: true, selector, template: once },
  ],
];

interface Running {
  readonly zone: Zone;
  readonly view: ObjectView;
  /** The condition of the owner that tells what is missing. */
  readonly failure: () => unknown;
}

/** Three nodes, one owner of pods with its controller, and a webhook that sees new pods. */
async function run(
  [kind, controller, spec]: (typeof owners)[number],
  answer: (request: JsonObject) => JsonObject,
  others: readonly ObjectWrite[] = [],
): Promise<Running> {
  const zone = createZone(1, ['one']);
  const { system, objects: plain, store, simulated } = zone.peers[0]!;
  const { clock } = simulated;
  const random = createSeededRandom(1);
  const { view } = plain;
  const admission = createAdmissionChain({
    view,
    checkAccess: () => ({ allowed: false }),
    convert: (_, given) => Promise.resolve(ok(given)),
    changes: changeRules,
    askWebhook: ({ body }) => {
      const { request } = JSON.parse(body) as { request: JsonObject };
      const response = { uid: request['uid'], ...answer(request) };
      const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response };
      const text = Buffer.from(JSON.stringify(review));
      return Promise.resolve(ok({ status: 200, headers: {}, body: text }));
    },
    clock,
    random,
    log: createRingLogger(clock, 10),
  });
  const parts = { objects: plain, store, admission, node: 'one', clock, random };
  const objects = createAdmittedObjects({ ...parts, isSeen: () => false });
  const configuration = { metadata: { name: 'room' }, webhooks: [webhook('room.example.com')] };
  void plain.write([
    ...['a', 'b', 'c'].map((name) => create('Node', testNode(name))),
    create('MutatingWebhookConfiguration', configuration),
    create(kind, { metadata: { name: 'web', namespace: 'default', uid: 'w' }, spec } as never),
    ...others,
  ]);
  await zone.run(5);
  const key = dutyKey(controller.name);
  zone.memory.apply({ compare: [], success: [{ type: 'put', key, value: '{}' }] });
  const lock = { key, createRevision: zone.memory.view.get(key)!.createRevision };
  system.spawn('controller', controllerActor, { controller, objects, lock });
  const failure = (): unknown => {
    const { status } = view.get(kind, 'default', 'web') as { status?: JsonObject };
    const all = (status?.['conditions'] ?? []) as readonly JsonObject[];
    const found = all.find(({ type }) => type === 'ReplicaFailure');
    return found && [found['status'], found['reason'], found['message']];
  };
  return { zone, view, failure };
}

describe('new pods of which one is refused', () => {
  for (const owner of owners) {
    const [kind] = owner;
    it(`are created without it by a ${kind}, which reports why`, async () => {
      const asked = new Map<unknown, number>();
      let room = 2;
      const { zone, view, failure } = await run(owner, ({ name }) => {
        asked.set(name, (asked.get(name) ?? 0) + 1);
        const allowed = room > 0;
        if (allowed) room--;
        return { allowed, status: { message: 'full' } };
      });
      const count = (): number => view.list('Pod').length;
      await zone.until('two pods', () => count() === 2);
      for (const { metadata } of view.list('Pod')) assert.equal(asked.get(metadata?.name), 1);
      const why = 'admission webhook "room.example.com" denied the request: full';
      const hasCondition = kind === 'ReplicaSet' || kind === 'ReplicationController';
      assert.deepEqual(failure(), hasCondition ? ['True', 'FailedCreate', why] : undefined);
      const events = view.list('Event').filter(({ reason }) => reason === 'FailedCreate');
      assert.equal(events[0]?.involvedObject.kind, kind);
      assert.ok(events[0].message?.endsWith(why), events[0].message);
      room = 1;
      await zone.until('all pods', () => count() === 3, 60_000);
      await zone.until('no failure', () => failure() === undefined);
    });
  }

  it('are limited by a quota after a webhook made them larger', async () => {
    const resources = { requests: { cpu: '1' } };
    const value = [{ name: 'main', image: 'a', resources }];
    const small = { ...template, spec: { containers: value } };
    const owner = ['ReplicaSet', replicaSetController, { replicas: 3, selector, template: small }];
    const larger = [{ name: 'side', image: 'b', resources }, ...value];
    const quota = { metadata: { name: 'q', namespace: 'default', uid: 'q' } };
    const { zone, view, failure } = await run(
      owner as unknown as (typeof owners)[number],
      () => patchOf([{ op: 'replace', path: '/spec/containers', value: larger }]),
      [create('ResourceQuota', { ...quota, spec: { hard: { 'requests.cpu': '5' } } } as never)],
    );
    await zone.until('two pods', () => view.list('Pod').length === 2);
    const { status } = view.get('ResourceQuota', 'default', 'q')!;
    assert.deepEqual(status?.used, { 'requests.cpu': '4' });
    assert.match(String(failure()), /^True,FailedCreate,pods "web-.*exceeded quota: q/);
  });
});
