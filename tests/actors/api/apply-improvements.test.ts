// Manifests that Kubernetes refuses or half applies, and that take effect here or get a warning.

import assert from 'node:assert/strict';
import type { Deployment } from 'kubernetes-types/apps/v1.d.ts';
import type { ApiResponse } from '../../../actors/api/request/api-request.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { createObjects } from '../../../actors/objects/store/object-store.ts';
import { volumeBinder } from '../../../actors/zone/storage/volume-binder.ts';
import { createSeededRandom } from '../../../runtime/index.ts';
import { createFixture, type Fixture } from './api-fixture.ts';

const APPLY = { 'content-type': 'application/apply-patch+yaml' };
const STRATEGIC = { 'content-type': 'application/strategic-merge-patch+json' };
const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

const pathOf = ({ apiVersion, kind }: JsonObject): string =>
  `${apiVersion === 'v1' ? '/api/v1' : `/apis/${String(apiVersion)}`}/namespaces/default/${String(kind).toLowerCase()}s/web`;

const core = (kind: string, rest: JsonObject): JsonObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'web' },
  ...rest,
});

function workload(kind: string, spec: JsonObject = {}, container: JsonObject = {}): JsonObject {
  const labels = { app: 'web' };
  const template = {
    metadata: { labels },
    spec: { containers: [{ name: 'c', image: 'nginx', ...container }] },
  };
  return {
    ...core(kind, { spec: { selector: { matchLabels: labels }, template, ...spec } }),
    apiVersion: 'apps/v1',
  };
}

function setWith(storage: string, accessMode = 'ReadWriteOnce'): JsonObject {
  const spec = {
    accessModes: [accessMode],
    storageClassName: 'disks',
    resources: { requests: { storage } },
  };
  return workload('StatefulSet', { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec }] });
}

describe('applying a manifest', () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await createFixture();
  });

  const apply = (object: JsonObject, more = ''): Promise<ApiResponse> =>
    fixture.ask('PATCH', `${pathOf(object)}?fieldManager=helm${more}`, object, APPLY);
  const patch = (object: JsonObject, body: JsonObject): Promise<ApiResponse> =>
    fixture.ask('PATCH', pathOf(object), body, STRATEGIC);
  const warningOf = ({ headers }: ApiResponse): string => String(headers['warning'] ?? '');
  const viewNow = (): ReturnType<typeof createObjects>['view'] => createObjects(fixture.store).view;

  it('changes a default strategy to another', async () => {
    await apply(workload('Deployment'));
    await apply(workload('Deployment', { strategy: { type: 'Recreate' } }));
    assert.deepEqual(viewNow().get('Deployment', 'default', 'web')!.spec!.strategy, {
      type: 'Recreate',
    });
    await apply(workload('StatefulSet'));
    assert.equal(
      (await apply(workload('StatefulSet', { updateStrategy: { type: 'OnDelete' } }))).status,
      200,
    );
    const both = { strategy: { type: 'Recreate', rollingUpdate: { maxSurge: 1 } } };
    assert.equal((await apply(workload('Deployment', both))).status, 422);
  });

  it("replaces another manager's alternative field, as a conflict", async () => {
    await apply(workload('Deployment'));
    const byHand = { env: [{ name: 'A', value: '1' }], livenessProbe: { tcpSocket: { port: 80 } } };
    await patch(workload('Deployment'), workload('Deployment', {}, byHand));
    const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'web', key: 'a' } } }];
    const next = workload(
      'Deployment',
      {},
      { env, livenessProbe: { exec: { command: ['true'] } } },
    );
    assert.equal((await apply(next)).status, 409);
    assert.equal((await apply(next, '&force=true')).status, 200);
    const [container] = viewNow().get('Deployment', 'default', 'web')!.spec!.template.spec!
      .containers;
    assert.deepEqual([container!.env, container!.livenessProbe!.tcpSocket], [env, undefined]);
  });

  it('restores a port whose number was changed by hand', async () => {
    const service = core('Service', { spec: { ports: [{ name: 'http', port: 80 }] } });
    await apply(service);
    const ports = [
      { name: 'http', port: 81 },
      { name: 'debug', port: 90 },
    ];
    await fixture.ask(
      'PATCH',
      pathOf(service),
      { spec: { ports } },
      { 'content-type': 'application/merge-patch+json' },
    );
    assert.equal((await apply(service, '&force=true')).status, 200);
    const stored = viewNow().get('Service', 'default', 'web')!.spec!.ports!;
    assert.deepEqual(
      stored.map(({ port }) => port).sort((a, b) => a - b),
      [80, 90],
    );
  });

  it('removes a service account that the manifest no longer names', async () => {
    const named = workload('Deployment');
    Object.assign((named as unknown as Deployment).spec!.template.spec!, {
      serviceAccountName: 'admin',
    });
    await apply(named);
    const accountNow = (): string | undefined =>
      viewNow().get('Deployment', 'default', 'web')!.spec!.template.spec!.serviceAccountName;
    await apply(named);
    assert.equal(accountNow(), 'admin');
    await apply(workload('Deployment'));
    assert.equal(accountNow(), undefined);
  });

  it("warns when it overrides an autoscaler, and keeps the autoscaler's replicas without the field", async () => {
    await apply(workload('Deployment', { replicas: 2 }));
    const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };
    await apply({
      ...core('HorizontalPodAutoscaler', { spec: { scaleTargetRef, maxReplicas: 9 } }),
      apiVersion: 'autoscaling/v2',
    });
    assert.match(
      warningOf(await apply(workload('Deployment', { replicas: 5 }))),
      /from 2 to 5.*Autoscaler web/,
    );
    assert.equal(warningOf(await apply(workload('Deployment'))), '');
    assert.equal(viewNow().get('Deployment', 'default', 'web')!.spec!.replicas, 5);
  });

  it('warns of a budget that never allows an eviction', async () => {
    await apply(workload('Deployment', { replicas: 2 }));
    const warningFor = async (limit: JsonObject): Promise<string> => {
      const spec = { selector: { matchLabels: { app: 'web' } }, ...limit };
      return warningOf(
        await apply({ ...core('PodDisruptionBudget', { spec }), apiVersion: 'policy/v1' }),
      );
    };
    for (const limit of [{ minAvailable: 2 }, { minAvailable: '60%' }, { maxUnavailable: 0 }]) {
      assert.match(await warningFor(limit), /never allows an eviction/);
    }
    for (const limit of [{ minAvailable: 1 }, { maxUnavailable: '10%' }])
      assert.equal(await warningFor(limit), '');
  });

  it('warns of a Deployment whose host port leaves no node for its update, and of an ignored node selector', async () => {
    await fixture.ask('POST', '/api/v1/nodes', { metadata: { name: 'only' } });
    const container = { ports: [{ containerPort: 80, hostPort: 80 }] };
    assert.match(
      warningOf(await apply(workload('Deployment', {}, container))),
      /never finish.*host port/,
    );
    assert.equal(
      warningOf(await apply(workload('Deployment', { strategy: { type: 'Recreate' } }, container))),
      '',
    );
    const spec = {
      nodeName: 'only',
      nodeSelector: { disk: 'ssd' },
      containers: [{ name: 'c', image: 'nginx' }],
    };
    assert.match(warningOf(await apply(core('Pod', { spec }))), /only does not match/);
  });

  it('warns that running containers keep the old value of a variable or a subPath', async () => {
    const config = (data: JsonObject): JsonObject =>
      core('ConfigMap', { data: { a: '1', b: '1', c: '1', ...data } });
    await apply(config({}));
    const env = [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'web', key: 'a' } } }];
    const volumeMounts = [
      { name: 'v', mountPath: '/b', subPath: 'b' },
      { name: 'v', mountPath: '/all' },
    ];
    const reader = workload('Deployment', {}, { env, volumeMounts });
    (reader as unknown as Deployment).spec!.template.spec!.volumes = [
      { name: 'v', configMap: { name: 'web' } },
    ];
    await apply(reader);
    assert.equal(warningOf(await apply(config({ c: '2' }))), '');
    for (const data of [{ a: '2' }, { a: '2', b: '2' }]) {
      assert.match(
        warningOf(await apply(config(data))),
        /rollout restart -n default deployment\/web/,
      );
    }
  });

  it('writes nothing if it is unchanged', async () => {
    for (const object of [setWith('1Gi'), core('Secret', { stringData: { a: '1' } })]) {
      await apply(object);
      const before = await fixture.json('GET', pathOf(object));
      await fixture.clock.advance(5_000);
      await apply(object);
      assert.deepEqual(await fixture.json('GET', pathOf(object)), before);
    }
  });

  it('warns that a key which left stringData stays, server-side and client-side', async () => {
    const secret = (stringData: JsonObject): JsonObject => core('Secret', { stringData });
    await apply(secret({ current: '1', retired: '2', moved: '3' }));
    const applied = await apply({ ...secret({ current: '1' }), data: { moved: 'Mw==' } });
    assert.match(
      warningOf(applied),
      /^299 - "\[key-kept\] the key retired is no longer[^,]*, but the Secret keeps[^,]*$/,
    );
    const byKubectl = (stringData: JsonObject): Promise<ApiResponse> =>
      patch(secret({}), {
        metadata: { annotations: { [LAST_APPLIED]: JSON.stringify(secret(stringData)) } },
        stringData,
      });
    assert.equal(warningOf(await byKubectl({ old: '4' })), '');
    assert.match(warningOf(await byKubectl({})), /the key old is no longer/);
  });

  it('warns of a DaemonSet that cannot surge past its host port', async () => {
    const spec = { updateStrategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } } };
    const container = { ports: [{ containerPort: 80, hostPort: 8080 }] };
    assert.equal(warningOf(await apply(workload('DaemonSet', {}, container))), '');
    assert.match(
      warningOf(await apply(workload('DaemonSet', spec, container))),
      /maxSurge.*port 8080/,
    );
  });

  it("expands a StatefulSet's claims once their class allows it, and never shrinks them", async () => {
    const objects = createObjects(fixture.store);
    const binder = volumeBinder(fixture.store);
    const sizeAfterReconcile = async (): Promise<string | undefined> => {
      const moment = { nowMs: fixture.clock.wallMs(), random: createSeededRandom(1) };
      for (let round = 0; round < 3; round++) {
        const { writes } = binder.reconcile(
          objects.view,
          'PersistentVolumeClaim/default/data-web-0',
          moment,
        );
        if (writes.length > 0) assert.ok((await objects.write(writes)).ok);
      }
      return objects.view.get('PersistentVolumeClaim', 'default', 'data-web-0')!.spec!.resources!
        .requests!['storage'];
    };
    const shared = { accessModes: ['ReadWriteOnce'], storageClassName: 'disks' };
    await fixture.json('POST', '/api/v1/persistentvolumes', {
      metadata: { name: 'disk' },
      spec: { ...shared, capacity: { storage: '1Gi' }, hostPath: { path: '/disk' } },
    });
    await fixture.json('POST', '/api/v1/namespaces/default/persistentvolumeclaims', {
      metadata: { name: 'data-web-0' },
      spec: { ...shared, resources: { requests: { storage: '512Mi' } } },
    });
    await apply(setWith('1Gi'));
    assert.equal(await sizeAfterReconcile(), '512Mi');
    assert.equal((await apply(setWith('2Gi', 'ReadWriteMany'))).status, 422);
    assert.match(
      warningOf(await apply(setWith('2Gi'))),
      /data-web-0 stays at 512Mi.*allowVolumeExpansion/,
    );
    assert.equal(await sizeAfterReconcile(), '512Mi');
    const disks = {
      metadata: { name: 'disks' },
      provisioner: 'example.org/disks',
      allowVolumeExpansion: true,
    };
    await fixture.json('POST', '/apis/storage.k8s.io/v1/storageclasses', disks);
    assert.equal(await sizeAfterReconcile(), '2Gi');
    const shrunk = await apply(setWith('1Gi'));
    assert.equal(shrunk.status, 422);
    assert.match(JSON.stringify(shrunk), /data must request at least 2Gi/);
  });
});
