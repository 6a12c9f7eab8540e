// Who may search which logs, by the same rights as for the log of a pod.

import assert from 'node:assert/strict';
import type { PeerLogQuery } from '../../../../actors/node/logs/peer-query.ts';
import type { FoundLogs } from '../../../../actors/node/logs/log-search.ts';
import type { NodeLine } from '../../../../actors/node/logs/merged-results.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { logResource } from '../../../../actors/resources/logs/resources.ts';
import { as, createFixture, createTestClock, pod } from '../../api/api-fixture.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const PATH = '/apis/skein.dev/v1/logs';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';

async function world() {
  const store = createMemoryStore();
  const { view } = createObjects(store);
  const asked: { question: PeerLogQuery; nodes: readonly string[] }[] = [];
  const answer: { lines: NodeLine[]; replicas: FoundLogs['replicas'] } & Omit<FoundLogs, 'lines'> =
    {
      lines: [],
      isCut: false,
      unreachable: [{ node: 'n2', why: 'it is dead' }],
      late: [],
      replicas: [],
    };
  const search = async (question: PeerLogQuery, nodes: readonly string[]) => {
    asked.push({ question, nodes });
    return answer;
  };
  // A machine that has left the cluster.
  const hasReplicasOf = (node: string): boolean => node === 'n0';
  const extras = [
    logResource({ view, logSearch: { search, hasReplicasOf }, clock: createTestClock() }),
  ];
  const fixture = await createFixture({ store, extras, roles: true });
  const { json } = fixture;
  const uids = new Map<string, string>();
  for (const name of ['shop', 'bank']) {
    const made = await json('POST', '/api/v1/namespaces', { metadata: { name } });
    uids.set(name, (made['metadata'] as { uid: string }).uid);
  }
  for (const name of ['n1', 'n2']) await json('POST', '/api/v1/nodes', { metadata: { name } });
  const bind = async (user: string, resourceNames?: readonly string[]): Promise<void> => {
    const rule = { apiGroups: [''], resources: ['pods/log'], verbs: ['get'], resourceNames };
    const subjects = [{ kind: 'User', name: user, apiGroup: 'rbac.authorization.k8s.io' }];
    const roleRef = { apiGroup: 'rbac.authorization.k8s.io', kind: 'Role', name: user };
    const metadata = { name: user };
    await json('POST', `${RBAC}/namespaces/shop/roles`, { metadata, rules: [rule] });
    await json('POST', `${RBAC}/namespaces/shop/rolebindings`, { metadata, subjects, roleRef });
  };
  return { ...fixture, asked, answer, uids, bind };
}

/** The user impersonated by an administrator. */
const user = (name: string): Record<string, string> => ({
  'impersonate-user': name,
  'impersonate-group': 'system:authenticated',
});

describe('a search in the logs of all peers', () => {
  it('asks only the node of a pod whose name no earlier pod can have had', async () => {
    const { ask, asked, json } = await world();
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: '1' }];
    const nodesFor = async (metadata: Readonly<Record<string, unknown>>) => {
      const spec = { nodeName: 'n2', containers: [{ name: 'main', image: 'app' }] };
      const made = await json('POST', '/api/v1/namespaces/shop/pods', { metadata, spec });
      const { name } = made['metadata'] as { readonly name: string };
      const response = await ask('GET', `${PATH}?namespace=shop&pod=${name}`);
      assert.ok(response.type === 'stream');
      await response.stream.toArray();
      return asked.pop()!.nodes;
    };
    assert.deepEqual(await nodesFor({ generateName: 'web-' }), ['n2']);
    assert.deepEqual(await nodesFor({ name: 'web' }), ['n1', 'n2']);
    const ordinal = { name: 'db-0', generateName: 'db-', ownerReferences };
    assert.deepEqual(await nodesFor(ordinal), ['n1', 'n2']);
  });

  it('queries the namespaces that the user may read, by their uid', async () => {
    const { ask, asked, uids, bind } = await world();
    await bind('anna');
    await bind('otto', ['web-0']);
    const scopeOf = async (query: string, who: Record<string, string> = {}) => {
      const { status } = await ask('GET', `${PATH}${query}`, undefined, who);
      return status === 200 ? asked.pop()!.question.scope : status;
    };
    assert.equal(await scopeOf(''), 'all');
    assert.deepEqual(await scopeOf('', user('anna')), [{ uid: uids.get('shop') }]);
    assert.equal(await scopeOf('?namespace=bank', user('anna')), 403);
    assert.equal((await ask('GET', PATH, undefined, user('otto'))).status, 200);
    const { question, nodes } = asked.pop()!;
    assert.deepEqual([question.scope, nodes], [[], []], 'nobody is asked in vain');
    const named = [{ uid: uids.get('shop'), pods: ['web-0'] }];
    assert.deepEqual(await scopeOf('?pod=web-0', user('otto')), named);
    assert.equal(await scopeOf('?namespace=shop&pod=web-1', user('otto')), 403);
    assert.equal(await scopeOf('?events=true&namespace=shop', user('anna')), 403);
    assert.equal(await scopeOf('', as('nobody')), 401);
  });

  it('returns a document for each line, and finally the nodes that did not answer', async () => {
    const { ask, json, answer, asked } = await world();
    const made = await json('POST', '/api/v1/namespaces/shop/pods', pod('web-1'));
    const { uid } = made['metadata'] as { uid: string };
    const line = { atMs: 1, namespace: 'shop', container: 'main', node: 'n1' };
    answer.lines.push(
      { ...line, time: 'T1', pod: 'web-0', podUid: 'gone', text: '<b>\u001b' },
      { ...line, time: 'T2', pod: 'web-1', podUid: uid, text: 'two', isContext: true },
    );
    const response = await ask('GET', `${PATH}?contains=a&contains=b&since=2h&node=n1&limit=7`);
    assert.ok(response.type === 'stream');
    assert.equal(response.headers['content-type'], 'application/x-ndjson');
    let text = '';
    for await (const piece of response.stream) text += String(piece);
    const parts = text
      .trim()
      .split('\n')
      .map((each) => JSON.parse(each) as unknown);
    const shown = { namespace: 'shop', container: 'main', node: 'n1' };
    assert.deepEqual(parts, [
      { time: 'T1', pod: 'web-0', text: '<b>\u001b', gone: true, ...shown },
      { time: 'T2', pod: 'web-1', text: 'two', context: true, ...shown },
      { end: true, silent: [{ node: 'n2', why: 'it is dead' }], late: [] },
    ]);
    const [{ question, nodes }] = asked as [(typeof asked)[0]];
    assert.deepEqual([question.contains, question.limit, nodes], [['a', 'b'], 7, ['n1']]);
  });

  it('says whose lines come from replicas, also of a machine that has left', async () => {
    const { ask, answer } = await world();
    answer.replicas = [{ node: 'n0', from: 'n1', untilMs: 0 }];
    const response = await ask('GET', `${PATH}?node=n0`);
    assert.ok(response.type === 'stream');
    const [text] = (await response.stream.toArray()) as [string];
    const { copies } = JSON.parse(text) as { copies: unknown };
    assert.deepEqual(copies, [{ node: 'n0', from: 'n1', until: '1970-01-01T00:00:00.000Z' }]);
  });

  it('says what is wrong with a query, and what would be right', async () => {
    const { json } = await world();
    const said = async (query: string): Promise<string> =>
      String((await json('GET', `${PATH}?${query}`))['message']);
    assert.match(
      await said('contain=x'),
      /unknown parameter "contain": the parameters are namespace, pod/,
    );
    assert.match(await said('since=yesterday'), /since="yesterday" is neither a duration such as/);
    assert.match(await said('limit=20000'), /limit="20000" is not a number up to 10000/);
    assert.match(await said('regexp=('), /regexp="\(": /);
    assert.match(await said('kind=Deployment'), /kind and name must be given together/);
    assert.match(await said('selector=a=b=c'), /unable to parse requirement/);
    assert.match(await said('node=n9'), /there is no node "n9"/);
  });
});
