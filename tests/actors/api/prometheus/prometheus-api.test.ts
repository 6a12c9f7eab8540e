// The query API below /prometheus, as Grafana and promtool use it.

import assert from 'node:assert/strict';
import { text as textOf } from 'node:stream/consumers';
import type { ExtraResource } from '../../../../actors/api/extra-resources.ts';
import type { ApiResponse } from '../../../../actors/api/request/api-request.ts';
import { uidOfNamespace } from '../../../../actors/objects/namespace-uid.ts';
import { NAMESPACE_UID } from '../../../../actors/promql/labels.ts';
import { ok } from '../../../../runtime/index.ts';
import { MemorySource, series } from '../../promql/memory-source.ts';
import { as, createFixture } from '../api-fixture.ts';

const API = '/prometheus/api/v1';
/** When the clock of the test begins. */
const NOW = Date.parse('2026-11-22T12:00:00Z') / 1000;

const one = (labels: Readonly<Record<string, string>>, value: number) =>
  series(labels, [[NOW - 10, value]]);

const stored = (uidOfDefault: string) => [
  one({ __name__: 'busy', namespace: 'default', [NAMESPACE_UID]: uidOfDefault, pod: 'web-0' }, 1),
  one({ __name__: 'busy', namespace: 'bank', [NAMESPACE_UID]: 'bank', pod: 'safe-0' }, 2),
  one({ __name__: 'busy', node: 'n1', job: 'node-exporter' }, 4),
  one({ __name__: 'busy', node: 'n1', job: 'apiserver' }, 8),
];

/** What an answer may have, as far as the tests look into it. */
interface Said {
  readonly error: string;
  readonly errorType: string;
  readonly data: {
    readonly resultType: string;
    readonly result: readonly {
      readonly value: readonly [number, string];
      readonly values: readonly (readonly [number, string])[];
    }[];
    readonly alerts: readonly { readonly labels: unknown }[];
    readonly groups: readonly { readonly rules: readonly { readonly state: string }[] }[];
    readonly version: string;
  };
}

function saidIn(response: ApiResponse): Said {
  if (response.type === 'pieces') {
    return JSON.parse(Buffer.concat([...response.chunks]).toString()) as Said;
  }
  assert.equal(response.type, 'text');
  return JSON.parse(response.text) as Said;
}

const alert: ExtraResource = {
  plural: 'alerts',
  singular: 'alert',
  kind: 'Alert',
  namespaced: true,
  verbs: ['list'],
  handler: async ({ namespace }) => {
    const spec = { rule: 'node-lost', severity: 'critical', name: 'n1', title: 'n1 is lost' };
    const items = namespace === '' ? [{ spec, status: { since: '2026-11-22T11:00:00Z' } }] : [];
    return ok({ body: { items } });
  },
};

async function opened() {
  const kept: ReturnType<typeof stored> = [];
  const described = { name: 'busy', type: 'gauge', help: 'How busy it is.', unit: '' } as const;
  const source = new MemorySource(kept, [described], ['p7 did not answer']);
  const { ask, options } = await createFixture({ series: source, roles: true, extras: [alert] });
  kept.push(...stored(uidOfNamespace(options.objects.view, 'default')));
  const asked = async (path: string, headers?: Record<string, string>) =>
    saidIn(await ask('GET', `${API}/${path}`, undefined, headers));
  const sum = async (user: string): Promise<unknown> => {
    const { data } = await asked('query?query=sum(busy)', as(user));
    return data.result[0]?.value[1];
  };
  const grant = async (name: string, namespace: string, rules: readonly unknown[]) => {
    const [role, place] =
      namespace === '' ? ['ClusterRole', ''] : ['Role', `/namespaces/${namespace}`];
    const root = `/apis/rbac.authorization.k8s.io/v1${place}`;
    const metadata = { name };
    const plural = `${role.toLowerCase()}s`;
    assert.equal((await ask('POST', `${root}/${plural}`, { metadata, rules })).status, 201);
    const binding = {
      metadata,
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: role, name },
      subjects: [{ kind: 'User', name: 'carol', apiGroup: 'rbac.authorization.k8s.io' }],
    };
    const bindings = `${role.toLowerCase()}bindings`;
    assert.equal((await ask('POST', `${root}/${bindings}`, binding)).status, 201);
  };
  return { ask, asked, sum, grant };
}

describe('/prometheus', () => {
  it('answers an instant query, and lists the missing peers', async () => {
    const { asked } = await opened();
    assert.deepEqual(await asked('query?query=sum by (namespace) (busy{namespace=~".%2B"})'), {
      status: 'success',
      data: {
        resultType: 'vector',
        result: [
          { metric: { namespace: 'bank' }, value: [NOW, '2'] },
          { metric: { namespace: 'default' }, value: [NOW, '1'] },
        ],
      },
      warnings: ['p7 did not answer'],
    });
    const { data } = await asked('query?query=1%2B1');
    assert.deepEqual(data, { resultType: 'scalar', result: [NOW, '2'] });
  });

  it('answers a range query that is posted as a form', async () => {
    const { ask } = await opened();
    const form = `query=busy{pod="web-0"}&start=${NOW - 60}&end=2026-11-22T12:00:00Z&step=30s`;
    const headers = { 'content-type': 'application/x-www-form-urlencoded' };
    const { data } = saidIn(await ask('POST', `${API}/query_range`, form, headers));
    assert.equal(data.resultType, 'matrix');
    assert.deepEqual(data.result[0]!.values, [[NOW, '1']]);
  });

  it('lists series, labels, their values and what metrics mean', async () => {
    const { asked } = await opened();
    const { data } = await asked('series?match[]=busy{pod="web-0"}');
    assert.deepEqual(data, [{ __name__: 'busy', namespace: 'default', pod: 'web-0' }]);
    const names = ['__name__', 'job', 'namespace', 'node', 'pod'];
    assert.deepEqual((await asked('labels')).data, names);
    assert.deepEqual((await asked('label/namespace/values?limit=1')).data, ['bank']);
    const described = { busy: [{ type: 'gauge', help: 'How busy it is.', unit: '' }] };
    assert.deepEqual((await asked('metadata?metric=busy')).data, described);
  });

  it('excludes series that the user may not read, before any peer is queried', async () => {
    const { asked, sum, grant } = await opened();
    assert.equal(await sum('carol'), undefined);
    assert.deepEqual((await asked('labels', as('carol'))).data, []);
    const metrics = { apiGroups: ['metrics.k8s.io'], verbs: ['get'] };
    await grant('pods', 'default', [{ ...metrics, resources: ['pods'] }]);
    assert.equal(await sum('carol'), '1');
    assert.deepEqual((await asked('label/namespace/values', as('carol'))).data, ['default']);
    await grant('nodes', '', [{ ...metrics, resources: ['nodes'] }]);
    assert.equal(await sum('carol'), '5');
    await grant('peers', '', [{ nonResourceURLs: ['/metrics'], verbs: ['get'] }]);
    assert.equal(await sum('carol'), '13');
  });

  it('shows nothing of an earlier namespace to those of a new one with its name', async () => {
    const { ask, asked, sum, grant } = await opened();
    const made = await ask('POST', '/api/v1/namespaces', { metadata: { name: 'bank' } });
    assert.equal(made.status, 201);
    const pods = [{ apiGroups: ['metrics.k8s.io'], verbs: ['get'], resources: ['pods'] }];
    await grant('pods', 'bank', pods);
    assert.equal(await sum('carol'), undefined);
    assert.deepEqual((await asked('label/pod/values', as('carol'))).data, []);
    const chosen = await asked(`query?query={${NAMESPACE_UID}="bank"}`, as('carol'));
    assert.deepEqual(chosen.data.result, []);
    await grant('all-pods', '', pods);
    assert.equal(await sum('carol'), '3');
  });

  it('refuses unauthenticated users, and says what is wrong with a query', async () => {
    const { ask, asked } = await opened();
    const nobody = await ask('GET', `${API}/query?query=up`, undefined, { authorization: '' });
    assert.equal(nobody.status, 401);
    const { error, errorType } = await asked('query?query=sum(');
    assert.equal(errorType, 'bad_data');
    assert.match(error, /^1:5: expected a metric/);
    const problems = {
      'query?query=up&time=noon': /time is "noon"/,
      'query_range?query=up&start=1&end=2': /step is missing/,
      'query_range?query=up&start=2&end=1&step=1': /the end is before the start/,
      'query_range?query=up&start=0&end=20000&step=1': /20001 steps are too many/,
      'label/%ff/values': /label "%ff" is not/,
      series: /match\[\] is missing/,
    };
    for (const [path, problem] of Object.entries(problems)) {
      assert.match((await asked(path)).error, problem);
    }
    assert.equal((await ask('GET', `${API}/nothing`)).status, 404);
    assert.equal((await ask('DELETE', `${API}/series`)).status, 405);
  });

  it('returns firing alerts to users who may list them', async () => {
    const { asked } = await opened();
    const { alerts } = (await asked('alerts')).data;
    assert.deepEqual(alerts[0]!.labels, {
      alertname: 'node-lost',
      severity: 'critical',
      name: 'n1',
    });
    const { groups } = (await asked('rules')).data;
    assert.equal(groups[0]!.rules[0]!.state, 'firing');
    assert.deepEqual((await asked('alerts', as('carol'))).data.alerts, []);
  });

  it('gives the newest values to another Prometheus', async () => {
    const { ask } = await opened();
    const said = await ask('GET', `/prometheus/federate?match[]=busy{namespace=~".%2B"}`);
    assert.equal(said.headers['content-type'], 'text/plain; version=0.0.4; charset=utf-8');
    const at = (NOW - 10) * 1000;
    assert.equal(
      said.type === 'stream' && (await textOf(said.stream)),
      `busy{namespace="default",pod="web-0",instance="",job=""} 1 ${at}
busy{namespace="bank",pod="safe-0",instance="",job=""} 2 ${at}
`,
    );
    const refused = await ask('GET', '/prometheus/federate?match[]=busy', undefined, as('carol'));
    assert.equal(refused.type === 'stream' && (await textOf(refused.stream)), '');
  });

  it('is recognised by Grafana as a Prometheus', async () => {
    const { asked } = await opened();
    assert.equal((await asked('status/buildinfo')).data.version, '3.0.0');
    assert.deepEqual((await asked('query_exemplars?query=up')).data, []);
  });
});
