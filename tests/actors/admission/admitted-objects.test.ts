// Webhooks and policies also see the writes of controllers and peers, and no write waits needlessly.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { createAdmissionChain } from '../../../actors/admission/admission.ts';
import { createAdmittedObjects } from '../../../actors/admission/admitted-objects.ts';
import { changeRules } from '../../../actors/api/patch/change-rules.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { completed } from '../../../actors/kinds/write-preparation.ts';
import type { Objects } from '../../../actors/objects/objects.ts';
import { formatBehalf } from '../../../actors/objects/store/write-origin.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { chargeQuotas } from '../../../actors/objects/pod-admission/quota.ts';
import { controllerActor } from '../../../actors/zone/duties/controller-actor.ts';
import { NO_PLAN, type Controller } from '../../../actors/zone/duties/controller.ts';
import { dutyKey } from '../../../actors/zone/duties/duty.ts';
import { createSeededRandom, ok } from '../../../runtime/index.ts';
import { settle } from '../api/api-fixture.ts';
import { createZone } from '../zone/duties/zone.ts';
import { judgeOf } from '../zone/write-guard/guarded-store.ts';
import { createAdmissionFixture, patchOf, ruleFor, webhook } from './admission-fixture.ts';
import type { AdmissionFixture, TestHook } from './admission-fixture.ts';
import { createRingLogger } from '../../runtime/simulator/ring-logger.ts';

const DUTY = { type: 'duty', duty: 'replica-set' } as const;
const PODS = '/api/v1/namespaces/default/pods';

interface Made {
  readonly fixture: AdmissionFixture;
  /** As controllers and peers have them. */
  readonly objects: Objects;
}

async function make(hooks: Readonly<Record<string, TestHook>>): Promise<Made> {
  const fixture = await createAdmissionFixture(hooks);
  const { store, clock, options } = fixture;
  const objects = createAdmittedObjects({
    objects: createObjects(store),
    store,
    admission: options.admission,
    isSeen: ({ type }) => type !== 'duty',
    node: 'n1',
    clock,
    random: createSeededRandom(1),
  });
  return { fixture, objects };
}

const podNamed = (name: string, requests: Record<string, string> = { cpu: '1' }): Pod =>
  completed('Pod', {
    metadata: { name, namespace: 'default', uid: name, creationTimestamp: '2026-11-22T12:00:00Z' },
    spec: { containers: [{ name: 'main', image: 'a', resources: { requests } }] },
  });

describe('a write of a controller', () => {
  it('is changed by webhooks, and charged as it is then', async () => {
    const users: unknown[] = [];
    const { fixture, objects } = await make({
      'side.example.com': ({ userInfo, object }) => {
        users.push((userInfo as JsonObject)['username']);
        assert.equal((object as JsonObject)['kind'], 'Pod');
        const resources = { requests: { cpu: '2' } };
        const value = { name: 'side', image: 'b', resources };
        return patchOf([{ op: 'add', path: '/spec/containers/-', value }]);
      },
    });
    await fixture.configure('mutatingwebhookconfigurations', 'side', {
      webhooks: [webhook('side.example.com')],
    });
    const quota = { metadata: { name: 'q' }, spec: { hard: { 'requests.cpu': '4' } } };
    await fixture.json('POST', '/api/v1/namespaces/default/resourcequotas', quota);
    const create = (name: string) => {
      const object = podNamed(name);
      const charges = chargeQuotas(objects.view, 'default', [{ kind: 'Pod', object }]);
      const writes = [{ type: 'create', kind: 'Pod', object }, ...(charges as [])] as const;
      return objects.write(writes, undefined, DUTY);
    };
    assert.ok((await create('a')).ok);
    const made = objects.view.get('Pod', 'default', 'a');
    assert.deepEqual(
      made?.spec?.containers.map(({ name, imagePullPolicy }) => [name, imagePullPolicy]),
      [
        ['main', 'Always'],
        ['side', 'Always'],
      ],
    );
    assert.deepEqual(objects.view.get('ResourceQuota', 'default', 'q')?.status?.used, {
      'requests.cpu': '3',
    });
    const second = await create('b');
    assert.ok(!second.ok);
    assert.match(second.error.message, /exceeded quota: q, requested: requests.cpu=3/);
    assert.deepEqual(users, [
      'system:serviceaccount:kube-system:replicaset-controller',
      'system:serviceaccount:kube-system:replicaset-controller',
    ]);
  });

  it('is refused with the object and the reason', async () => {
    const { fixture, objects } = await make({
      'no.example.com': () => ({ allowed: false, status: { message: 'not today' } }),
    });
    await fixture.configure('validatingwebhookconfigurations', 'no', {
      webhooks: [webhook('no.example.com')],
    });
    const write = { type: 'create', kind: 'Pod', object: podNamed('a') } as const;
    const refused = await objects.write([write], undefined, DUTY);
    assert.ok(!refused.ok);
    assert.equal(
      refused.error.message,
      'admission webhook "no.example.com" denied the request: not today',
    );
    assert.deepEqual(refused.error.details, {
      reason: 'admission',
      kind: 'Pod',
      namespace: 'default',
      name: 'a',
    });
  });

  it('is seen as what it would be at the API: a binding, a status, a deletion', async () => {
    const { fixture, objects } = await make({ 'all.example.com': () => ({ allowed: true }) });
    const rules = [ruleFor('pods/*', '*')];
    await fixture.configure('validatingwebhookconfigurations', 'all', {
      webhooks: [webhook('all.example.com', { rules })],
    });
    const pod = (): Pod => objects.view.get('Pod', 'default', 'a')!;
    const write = async (type: 'create' | 'delete' | 'update', object: Pod): Promise<void> => {
      const written = await objects.write([{ type, kind: 'Pod', object }]);
      assert.ok(written.ok, JSON.stringify(written));
    };
    await write('create', podNamed('a'));
    await write('update', { ...pod(), spec: { ...pod().spec!, nodeName: 'n1' } });
    await write('update', { ...pod(), status: { ...pod().status, phase: 'Running' } });
    const metadata = { ...pod().metadata, deletionTimestamp: '2026-11-22T12:00:00Z' };
    await write('update', { ...pod(), metadata });
    await write('delete', pod());
    assert.deepEqual(fixture.asked, [
      'all.example.com CREATE pods',
      'all.example.com CREATE pods/binding',
      'all.example.com UPDATE pods/status',
      'all.example.com DELETE pods',
    ]);
  });
});

describe('a write that was decided before there was a webhook', () => {
  const refusing = { allowed: false, status: { message: 'too late' } };
  const asked = { metadata: { name: 'a' }, spec: podNamed('a').spec };

  it('is decided again, with that webhook', async () => {
    const { fixture } = await make({
      'yes.example.com': () => ({ allowed: true }),
      'no.example.com': () => refusing,
    });
    const { store, json, configure } = fixture;
    const plural = 'validatingwebhookconfigurations';
    const rules = [ruleFor('nodes', 'CREATE')];
    await configure(plural, 'yes', { webhooks: [webhook('yes.example.com', { rules })] });
    const held = store.hold();
    const configured = configure(plural, 'no', { webhooks: [webhook('no.example.com')] });
    const pod = json('POST', PODS, asked);
    await settle();
    held.release();
    await configured;
    assert.match(String((await pod)['message']), /too late/);
  });

  it('is sent back by the leader if its writer knows of none at all', async () => {
    const { fixture } = await make({});
    const { store, json, configure, clock } = fixture;
    await json('POST', PODS, asked);
    const transaction = store.proposed.at(-1)!;
    await json('DELETE', `${PODS}/a`);
    const user = { name: 'admin', groups: ['system:masters'] };
    const place = { group: '', resource: 'pods', subresource: '', namespace: 'default', name: '' };
    const onBehalfOf = formatBehalf({ type: 'user', user, action: { verb: 'create', ...place } });
    const proposal = { peer: 'here', isOwn: false, onBehalfOf, transaction };
    const judge = judgeOf(store, clock);
    assert.equal(judge(proposal), undefined);
    await configure('validatingwebhookconfigurations', 'no', { webhooks: [] });
    assert.equal(judge(proposal)?.code, 'conflict');
  });
});

describe('a controller whose plan is refused', () => {
  it('records an Event, and continues while other plans wait for a webhook', async () => {
    const zone = createZone(1, ['one']);
    const { system, objects: plain, store } = zone.peers[0]!;
    const { clock } = zone.peers[0]!.simulated;
    const random = createSeededRandom(1);
    const admission = createAdmissionChain({
      view: plain.view,
      checkAccess: () => ({ allowed: false }),
      convert: (_, given) => Promise.resolve(ok(given)),
      changes: changeRules,
      askWebhook: ({ body }) => {
        const { request } = JSON.parse(body) as { request: JsonObject };
        if (String(request['name']).startsWith('slow')) return new Promise(() => undefined);
        const response = { uid: request['uid'], allowed: false };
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
    const name = 'no.example.com';
    const rules = [ruleFor('namespaces', 'UPDATE')];
    const objectSelector = { matchLabels: { watched: 'yes' } };
    const configuration = completed('ValidatingWebhookConfiguration', {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'ValidatingWebhookConfiguration',
      metadata: { name: 'no' },
      webhooks: [webhook(name, { rules, objectSelector })] as never,
    });
    const namespace = (called: string, labels = {}) =>
      ({
        type: 'create',
        kind: 'Namespace',
        object: { apiVersion: 'v1', kind: 'Namespace', metadata: { name: called, labels } },
      }) as const;
    const watched = { watched: 'yes' };
    const slow = Array.from({ length: 40 }, (_, i) => namespace(`slow-${i}`, watched));
    void plain.write([
      { type: 'create', kind: 'ValidatingWebhookConfiguration', object: configuration },
      ...slow,
      namespace('x-refused', watched),
      namespace('y-free'),
    ]);
    await zone.run(5);
    const key = dutyKey('marker');
    zone.memory.apply({ compare: [], success: [{ type: 'put', key, value: '{}' }] });
    const lock = { key, createRevision: zone.memory.view.get(key)!.createRevision };
    system.spawn('marker', controllerActor, { controller: marker, objects, lock });
    const { view } = plain;
    const isMarked = (): boolean =>
      view.get('Namespace', '', 'y-free')?.metadata?.annotations?.['marked'] === 'yes';
    await zone.until('the free one is marked', isMarked);
    const told = (): readonly string[] =>
      view
        .list('Event')
        .map(({ reason, message, involvedObject: { name: about } }) =>
          [about, reason, message].join(' '),
        );
    await zone.until('an event', () => told().length > 0);
    assert.deepEqual(told(), [
      'x-refused FailedUpdate admission webhook "no.example.com" denied the request without explanation',
    ]);
  });
});

/** Annotates every namespace. */
const marker: Controller = {
  name: 'marker',
  writes: { Namespace: ['update-metadata'] },
  kinds: ['Namespace'],
  keysOf: ({ key }) => [key.name],
  allKeys: (view) => view.list('Namespace').map(({ metadata }) => metadata?.name ?? ''),
  reconcile: (view, key) => {
    const namespace = view.get('Namespace', '', key)!;
    if (namespace.metadata?.annotations !== undefined) return NO_PLAN;
    const metadata = { ...namespace.metadata, annotations: { marked: 'yes' } };
    return { writes: [{ type: 'update', kind: 'Namespace', object: { ...namespace, metadata } }] };
  },
};
