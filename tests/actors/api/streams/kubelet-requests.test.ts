// Who may read the kubelet's endpoints, at a node's kubelet port and through nodes/NAME/proxy.

import assert from 'node:assert/strict';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { createFixture, request } from '../api-fixture.ts';

const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const PATHS = [
  '/healthz',
  '/metrics',
  '/metrics/cadvisor',
  '/metrics/resource',
  '/pods/',
  '/stats/summary',
];
const AS_CAROL = { authorization: 'Bearer carol' };

/** The user carol may get this subresource of the node n1. The node n2 is down. */
async function createNodes(subresource: string) {
  const fixture = await createFixture({
    readKubeletPage: (node, text) =>
      Promise.resolve(
        node === 'n1'
          ? ok({ contentType: 'text/plain', text })
          : failed(new SkeinError('unavailable', 'it is dead')),
      ),
  });
  const { ask, gateway } = fixture;
  for (const name of ['n1', 'n2']) await ask('POST', '/api/v1/nodes', { metadata: { name } });
  const metadata = { name: 'reader' };
  const rule = {
    apiGroups: [''],
    resources: [`nodes/${subresource}`],
    resourceNames: ['n1'],
    verbs: ['get'],
  };
  await ask('POST', `${RBAC}/clusterroles`, { metadata, rules: [rule] });
  const [subjects, roleRef] = [
    [{ kind: 'User', name: 'carol' }],
    { kind: 'ClusterRole', name: 'reader' },
  ];
  await ask('POST', `${RBAC}/clusterrolebindings`, { metadata, subjects, roleRef });
  const direct = async (
    path: string,
    headers: Record<string, string> = AS_CAROL,
    kubeletOf = 'n1',
  ) => (await gateway.handle({ ...request('GET', path, undefined, headers), kubeletOf })).status;
  return { ...fixture, direct };
}

describe('the kubelet’s endpoints', () => {
  const permitted: Readonly<Record<string, readonly string[]>> = {
    metrics: ['/metrics', '/metrics/cadvisor', '/metrics/resource'],
    stats: ['/stats/summary'],
    pods: ['/pods/'],
    healthz: ['/healthz'],
    proxy: ['/healthz', '/pods/'],
  };
  for (const [subresource, paths] of Object.entries(permitted)) {
    it(`that nodes/${subresource} permits at the kubelet port are ${paths.join(', ')}`, async () => {
      const { direct, ask } = await createNodes(subresource);
      for (const path of PATHS) {
        assert.equal(await direct(path), paths.includes(path) ? 200 : 403, path);
        assert.equal(await direct(path, AS_CAROL, 'n2'), 403);
        const proxied = await ask('GET', `/api/v1/nodes/n1/proxy${path}`, undefined, AS_CAROL);
        assert.equal(proxied.status, subresource === 'proxy' ? 200 : 403, `proxy ${path}`);
      }
    });
  }

  it('need credentials, and the kubelet port serves nothing of the API', async () => {
    const { direct } = await createNodes('proxy');
    for (const path of PATHS) assert.equal(await direct(path, {}), 401, path);
    for (const path of ['/', '/version', '/api/v1/secrets', '/pods/../metrics', '/exec/a/b/c']) {
      assert.equal(await direct(path), 404, path);
    }
  });

  it('are proxied for a name with a scheme and the kubelet port, and say why they are not', async () => {
    const { ask } = await createNodes('proxy');
    const statusOf = async (rest: string, method = 'GET') =>
      (await ask(method, `/api/v1/nodes/${rest}`)).status;
    assert.equal(await statusOf('https:n1:10250/proxy/metrics'), 200);
    assert.equal(await statusOf('n1:9100/proxy/metrics'), 400);
    assert.equal(await statusOf('n1/proxy/metrics', 'POST'), 405);
    assert.equal(await statusOf('n2/proxy/metrics'), 503);
  });
});
