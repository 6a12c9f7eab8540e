// What `skein top` and `skein events` show.

import assert from 'node:assert/strict';
import type { ExtraResource } from '../../actors/api/extra-resources.ts';
import { ok } from '../../runtime/index.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const GROUP = 'metrics.k8s.io';
const VERSION = 'v1beta1';

/** Answers with these objects, whatever is asked. */
const metered = (kind: string, plural: string, items: readonly object[]): ExtraResource => ({
  group: GROUP,
  version: VERSION,
  namespaced: plural === 'pods',
  plural,
  singular: '',
  kind,
  verbs: ['get', 'list'],
  handler: async () =>
    ok({ body: { kind: `${kind}List`, apiVersion: `${GROUP}/${VERSION}`, metadata: {}, items } }),
});

const used = (cpu: string, memory: string) => ({ cpu, memory });

const eventOf = (name: string, type: string, reason: string, minutes: number): object => ({
  metadata: { name: `${name}.${reason.toLowerCase()}`, namespace: 'default' },
  involvedObject: { kind: 'Pod', name, namespace: 'default' },
  type,
  reason,
  message: `${reason} ${name}`,
  lastTimestamp: new Date(Date.UTC(2026, 0, 1, 0, minutes)).toISOString().replace('.000', ''),
});

describe('looking at a cluster', () => {
  let api: ApiServer;
  before(async () => {
    api = await startApiServer({
      extras: [
        metered('NodeMetrics', 'nodes', [
          { metadata: { name: 'peer-1' }, usage: used('250m', '512Mi') },
        ]),
        metered('PodMetrics', 'pods', [
          {
            metadata: { name: 'calm', namespace: 'default' },
            containers: [{ name: 'main', usage: used('1m', '8Mi') }],
          },
          {
            metadata: { name: 'busy', namespace: 'default' },
            containers: [
              { name: 'main', usage: used('100m', '2Mi') },
              { name: 'side', usage: used('20m', '1Mi') },
            ],
          },
        ]),
      ],
    });
    const room = used('1', '2Gi');
    await api.fixture.json('POST', '/api/v1/nodes', {
      metadata: { name: 'peer-1' },
      status: { capacity: room, allocatable: room },
    });
    for (const event of [
      eventOf('web', 'Warning', 'Unhealthy', 2),
      eventOf('web', 'Normal', 'Started', 1),
      eventOf('other', 'Normal', 'Pulled', 3),
    ]) {
      await api.fixture.json('POST', '/api/v1/namespaces/default/events', event);
    }
  });
  after(() => api.close());

  const rowsOf = async (...line: readonly string[]): Promise<readonly string[]> => {
    const ran = await api.skein(line);
    assert.equal(ran.code, 0, ran.err);
    return ran.out
      .trimEnd()
      .split('\n')
      .map((row) => row.trim().replaceAll(/ +/g, ' '));
  };

  it('top shows the share of a node, and pods by what they use', async () => {
    assert.deepEqual(await rowsOf('top', 'nodes'), [
      'NAME CPU(cores) CPU(%) MEMORY(bytes) MEMORY(%)',
      'peer-1 250m 25% 512Mi 25%',
    ]);
    assert.deepEqual(await rowsOf('top', 'pods', '--sort-by', 'memory'), [
      'NAME CPU(cores) MEMORY(bytes)',
      'calm 1m 8Mi',
      'busy 120m 3Mi',
    ]);
    assert.deepEqual(await rowsOf('top', 'pods', '--containers'), [
      'POD NAME CPU(cores) MEMORY(bytes)',
      'busy main 100m 2Mi',
      'busy side 20m 1Mi',
      'calm main 1m 8Mi',
    ]);
  });

  it('events come in their order, of one object or one type where that is asked', async () => {
    const reasons = async (...line: readonly string[]): Promise<readonly string[]> =>
      (await rowsOf('events', '--no-headers', ...line)).map((row) => row.split(' ')[2]!);
    assert.deepEqual(await reasons(), ['Started', 'Unhealthy', 'Pulled']);
    assert.deepEqual(await reasons('--for', 'pod/web'), ['Started', 'Unhealthy']);
    assert.deepEqual(await reasons('--types', 'warning'), ['Unhealthy']);
  });
});
