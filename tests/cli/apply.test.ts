// `skein apply`: the server merges, and earlier field managers keep their fields.

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JsonObject } from '../../actors/api/request/json-object.ts';
import { GEESE } from '../actors/kinds/custom/sample-definitions.ts';
import { applyManifest } from '../../cli/objects/apply/apply-manifest.ts';
import { takenOver } from '../../cli/objects/apply/takeover.ts';
import { refused } from '../../cli/shell/failure.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const LAST_APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

const configMap = (name: string, data: object, more: object = {}): JsonObject => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name, ...more },
  data,
});

const service = (...ports: readonly string[]): JsonObject => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name: 'dns' },
  spec: {
    selector: { app: 'dns' },
    ports: ports.map((protocol) => ({ name: protocol.toLowerCase(), port: 53, protocol })),
  },
});

const text = (...objects: readonly unknown[]): string =>
  objects.map((object) => JSON.stringify(object)).join('\n---\n');

describe('skein apply', () => {
  let api: ApiServer;
  before(async () => {
    api = await startApiServer();
  });
  after(() => api.close());

  const apply = (input: string, ...flags: readonly string[]) =>
    api.skein(['apply', '-f', '-', ...flags], input);
  const get = (path: string): Promise<JsonObject> =>
    api.fixture.json('GET', `/api/v1/namespaces/default/${path}`);
  const MAPS = '/api/v1/namespaces/default/configmaps';

  it('removes one of two ports that have the same number', async () => {
    await apply(text(service('TCP', 'UDP')));
    assert.equal((await apply(text(service('UDP')))).out, 'service/dns configured\n');
    const { ports } = (await get('services/dns'))['spec'] as { ports: { protocol: string }[] };
    assert.deepEqual(
      ports.map(({ protocol }) => protocol),
      ['UDP'],
    );
  });

  it('fails for an object that is being deleted, unless it removes a finalizer', async () => {
    const held = text(configMap('held', {}, { finalizers: ['example.org/hold'] }));
    await apply(held);
    await api.fixture.json('DELETE', `${MAPS}/held`);
    const { code, err } = await apply(held);
    assert.equal(code, 1);
    assert.match(err, /configmap\/held: it is being deleted/);
    assert.equal((await apply(text(configMap('held', {})))).code, 0);
  });

  it('applies known kinds when another kind is unknown, and exits with 1', async () => {
    const extra = { apiVersion: 'monitoring.example/v1', kind: 'Monitor', metadata: { name: 'm' } };
    const ran = await apply(text(extra, configMap('fine', { a: 'b' })));
    assert.deepEqual([ran.code, ran.out], [1, 'configmap/fine created\n']);
    assert.match(
      ran.err,
      /document 1: the cluster has no kind "Monitor" in version "monitoring.example\/v1"/,
    );
  });

  it('applies a kind and its objects from one file', async () => {
    const goose = {
      apiVersion: 'birds.example.com/v1',
      kind: 'Goose',
      metadata: { name: 'martin' },
    };
    const { code, out } = await apply(text(GEESE, goose));
    assert.equal(code, 0);
    assert.match(out, /goose\.birds\.example\.com\/martin created/);
  });

  it('restores an export, with all that a server had written into it', async () => {
    const exported = configMap(
      'settings',
      { mode: 'fast' },
      {
        creationTimestamp: '2026-01-02T03:04:05Z',
        resourceVersion: '12345',
        uid: '3f1a6f0e-5d3c-4e6e-9b1a-0c8f5f1c2d3e',
        managedFields: [],
      },
    );
    assert.equal((await apply(text(exported))).out, 'configmap/settings created\n');
  });

  it('takes an object that is larger than what an annotation may hold', async () => {
    const large = text(configMap('large', { words: 'a word list\n'.repeat(25_000) }));
    assert.equal((await apply(large)).out, 'configmap/large created\n');
    assert.equal((await apply(large)).out, 'configmap/large unchanged\n');
  });

  it('migrates from client-side apply: removes fields that the manifest drops, and keeps those of others', async () => {
    const first = configMap('before', { kept: '1', dropped: '1' }, { labels: { old: 'x' } });
    const annotations = { [LAST_APPLIED]: JSON.stringify(first) };
    const metadata = { ...(first['metadata'] as object), annotations };
    const manager = '?fieldManager=kubectl-client-side-apply';
    await api.fixture.json('POST', `${MAPS}${manager}`, { ...first, metadata });
    await api.skein(['label', 'configmap', 'before', 'foreign=yes']);
    const ran = await apply(text(configMap('before', { kept: '1' })));
    assert.deepEqual(ran, { code: 0, out: 'configmap/before configured\n', err: '' });
    const now = await get('configmaps/before');
    assert.deepEqual(now['data'], { kept: '1' });
    const found = now['metadata'] as {
      labels: object;
      annotations: Record<string, string>;
      managedFields: { manager: string; operation: string }[];
    };
    assert.deepEqual(found.labels, { foreign: 'yes' });
    assert.deepEqual((JSON.parse(found.annotations[LAST_APPLIED]!) as JsonObject)['data'], {
      kept: '1',
    });
    assert.deepEqual(
      found.managedFields.map(({ manager: who, operation }) => `${who} ${operation}`).sort(),
      ['kubectl Apply', 'skein Update'],
    );
  });

  it('with --server-side, leaves fields to their managers unless it is forced', async () => {
    await apply(text(configMap('shared', { a: '1' })));
    const type = { 'content-type': 'application/merge-patch+json' };
    await api.fixture.json(
      'PATCH',
      `${MAPS}/shared?fieldManager=other`,
      { data: { a: '2' } },
      type,
    );
    const wanted = text(configMap('shared', { a: '3' }));
    const refused = await apply(wanted, '--server-side');
    assert.deepEqual([refused.code, refused.out], [1, '']);
    assert.match(refused.err, /conflict with "other"/);
    const forced = await apply(wanted, '--server-side', '--force-conflicts');
    assert.equal(forced.out, 'configmap/shared configured\n');
  });

  it('creates objects for a user whose roles allow that and no patches', async () => {
    const asked: string[] = [];
    const bodies: unknown[] = [];
    const refusal = (code: number) => refused('no', { code, reason: '' });
    const json = ({
      method = 'GET',
      path,
      body,
    }: {
      method?: string;
      path: string;
      body?: unknown;
    }) => {
      asked.push(`${method} ${path.split('?')[0]}`);
      bodies.push(body);
      if (method === 'POST') return Promise.resolve(body);
      return Promise.reject(refusal(method === 'GET' ? 404 : 403));
    };
    const resource = { group: '', version: 'v1', plural: 'configmaps', namespaced: true };
    const object = configMap('new', { a: 'b' });
    const manifest = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      namespace: '',
      name: 'new',
      source: '-',
      object,
    };
    const placed = { manifest, resource, namespace: 'default' };
    const outcome = await applyManifest({ json } as never, placed as never, { isDryRun: false });
    assert.equal(outcome, 'created');
    assert.deepEqual(asked, [`GET ${MAPS}/new`, `PATCH ${MAPS}/new`, `POST ${MAPS}`]);
    const { annotations } = (bodies[2] as { metadata: { annotations: Record<string, string> } })
      .metadata;
    assert.deepEqual(JSON.parse(annotations[LAST_APPLIED]!), object);
  });

  it('changes nothing in a dry run of the client', async () => {
    await apply(text(configMap('there', { a: '1' })));
    const ran = await apply(
      text(configMap('there', { a: '2' }), configMap('new', {})),
      '--dry-run=client',
    );
    assert.equal(
      ran.out,
      'configmap/there configured (dry run)\nconfigmap/new created (dry run)\n',
    );
    assert.deepEqual((await get('configmaps/there'))['data'], { a: '1' });
    assert.equal((await get('configmaps/new'))['code'], 404);
  });

  it('prunes what was applied once, has the labels and is in no manifest', async () => {
    const labels = { labels: { app: 'pruned' } };
    const [one, two] = [configMap('one', {}, labels), configMap('two', {}, labels)];
    await apply(text(one, two, configMap('stranger', {})));
    await api.fixture.json('POST', MAPS, configMap('by-hand', {}, labels));
    const flags = ['--prune', '-l', 'app=pruned'];
    const tried = await apply(text(one), ...flags, '--dry-run=server');
    assert.match(tried.out, /configmap\/two pruned \(server dry run\)\n$/);
    const ran = await apply(text(one), ...flags);
    assert.deepEqual([ran.code, ran.out], [0, 'configmap/one unchanged\nconfigmap/two pruned\n']);
    assert.equal((await get('configmaps/two'))['code'], 404);
    for (const name of ['stranger', 'by-hand']) {
      assert.equal((await get(`configmaps/${name}`))['kind'], 'ConfigMap', name);
    }
    assert.equal((await apply(text(one), '--prune')).code, 2);
  });

  it('reads an http address, and says why when there is none', async () => {
    const server = createServer((request, response) => {
      response.statusCode = request.url === '/a.yaml' ? 200 : 404;
      response.end(text(configMap('fetched', {})));
    });
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    try {
      const ran = await api.skein(['apply', '-f', `${address}/a.yaml`]);
      assert.equal(ran.out, 'configmap/fetched created\n');
      const missing = await api.skein(['apply', '-f', `${address}/b.yaml`]);
      assert.deepEqual([missing.code, missing.out], [1, '']);
      assert.match(missing.err, /Cannot read .*b\.yaml: the server answered 404\./);
    } finally {
      server.closeAllConnections();
      server.close();
    }
  });

  it('prints the command that applies a kustomization', async () => {
    const ran = await api.skein(['apply', '-k', 'overlays/test']);
    assert.equal(ran.code, 2);
    assert.match(ran.err, /kubectl kustomize overlays\/test \| skein apply -f -/);
  });

  it('reads a directory whatever the case of the endings, and files in UTF-16', async () => {
    const manifest =
      'apiVersion: v1\r\nkind: ConfigMap\r\nmetadata: {name: wide}\r\ndata: {city: Zürich}\r\n';
    writeFileSync(join(api.directory, 'WIDE.YML'), Buffer.from(`\ufeff${manifest}`, 'utf16le'));
    assert.equal((await api.skein(['apply', '-f', '.'])).out, 'configmap/wide created\n');
    assert.deepEqual((await get('configmaps/wide'))['data'], { city: 'Zürich' });
  });

  it('prints server warnings, and continues', async () => {
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'tiny' },
      spec: { containers: [{ name: 'c', image: 'x', resources: { limits: { memory: '512m' } } }] },
    };
    const ran = await apply(text(pod));
    assert.deepEqual([ran.code, ran.out], [0, 'pod/tiny created\n']);
    assert.match(
      ran.err,
      /^Warning: spec\.containers\[0\]\.resources\.limits\[memory\]: fractional byte value "512m" is invalid, must be an integer$/m,
    );
  });

  it('prints a warning once, although several responses carry it', async () => {
    const ran = await apply(text({ apiVersion: 'v1', kind: 'Endpoints', metadata: { name: 'e' } }));
    assert.match(ran.err, /^Warning: v1 Endpoints is deprecated[^\n]*\n$/);
  });
});

describe('taking over from client-side apply', () => {
  it('moves all that was applied, and leaves labels that came by other commands', () => {
    const applied = { metadata: { labels: { a: '1' } }, spec: { ports: [{ port: 53 }] } };
    const key = 'k:{"port":53,"protocol":"UDP"}';
    const owner = {
      manager: 'skein',
      operation: 'Update',
      apiVersion: 'v1',
      fieldsV1: {
        'f:metadata': {
          'f:annotations': { '.': {}, [`f:${LAST_APPLIED}`]: {}, 'f:note': {} },
          'f:labels': { '.': {}, 'f:a': {}, 'f:b': {} },
        },
        'f:spec': { 'f:ports': { [key]: { '.': {}, 'f:port': {}, 'f:protocol': {} } } },
      },
    };
    const status = { ...owner, manager: 'kubelet', subresource: 'status' };
    const annotations = { [LAST_APPLIED]: JSON.stringify(applied) };
    const [mine, left, ...others] = takenOver({
      metadata: { annotations, managedFields: [owner, status] },
    })!;
    assert.deepEqual(mine, {
      ...owner,
      manager: 'kubectl',
      operation: 'Apply',
      fieldsV1: {
        'f:metadata': {
          'f:annotations': { '.': {}, [`f:${LAST_APPLIED}`]: {} },
          'f:labels': { '.': {}, 'f:a': {} },
        },
        'f:spec': owner.fieldsV1['f:spec'],
      },
    });
    assert.deepEqual(left!.fieldsV1, {
      'f:metadata': { 'f:annotations': { 'f:note': {} }, 'f:labels': { 'f:b': {} } },
    });
    assert.deepEqual(others, [status]);
    assert.equal(takenOver({ metadata: { managedFields: [mine, status] } }), undefined);
  });
});
