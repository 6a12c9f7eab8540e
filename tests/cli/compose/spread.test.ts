// What the Compose commands do differently in a namespace that is spread over zones.

import assert from 'node:assert/strict';
import { applyManifest, type Placed } from '../../../cli/objects/apply/apply-manifest.ts';
import type { Client, Request } from '../../../cli/client/client.ts';
import { runHelperPod } from '../../../cli/compose/deploy/helper-pod.ts';
import { withProjectLock } from '../../../cli/compose/deploy/project-lock.ts';
import type { ProjectObjects } from '../../../cli/compose/deploy/project-objects.ts';
import type { KubeObject } from '../../../cli/compose/translate/context.ts';
import { zoneModeOf } from '../../../cli/client/zones/command-zones.ts';
import { inZone, zoneOf } from '../../../cli/client/zones/zone-choice.ts';
import { unreachablePeer } from '../../../cli/shell/failure.ts';
import type { Terminal } from '../../../cli/shell/terminal.ts';
import { startComposeApi } from './compose-api.ts';
import { SYSTEM_PORTS } from '../../../cli/client/command-ports.ts';

const { signal } = new AbortController();

describe('a Compose project in several zones', () => {
  it('is seen in all of them by each command that takes its lock or runs a pod', () => {
    const verbs = ['up', 'down', 'pull', 'rollback', 'run', 'stop', 'start', 'restart'];
    const others = ['deploy', 'undeploy', 'volumes import', 'volumes export'];
    const commands = [...verbs.map((verb) => `compose ${verb}`), ...others];
    assert.deepEqual(
      commands.filter((command) => zoneModeOf(command) !== 'spread'),
      [],
    );
  });

  it('pulls an image in the zone of the machine that needs it', async () => {
    const created: KubeObject[] = [];
    const objects = {
      client: SYSTEM_PORTS,
      list: async () => [
        inZone({ spec: { nodeName: 'near' } }, 'paris'),
        inZone({ spec: { nodeName: 'far' } }, 'office'),
      ],
      create: async (pod: KubeObject) => void created.push(pod),
      get: async () => ({ status: { phase: 'Succeeded' } }),
      remove: async () => undefined,
    } as unknown as ProjectObjects;
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'pull' } };
    await runHelperPod(objects, { ...pod, spec: { nodeName: 'far' } }, signal);
    await runHelperPod(objects, { ...pod, spec: {} }, signal);
    assert.deepEqual(
      created.map(({ metadata }) => zoneOf({ metadata })),
      ['office', ''],
    );
  });

  it('exports a claim that is not bound here only if another zone has its volume', async () => {
    const api = await startComposeApi();
    try {
      const claims = '/api/v1/namespaces/shop/persistentvolumeclaims';
      const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
      await api.fixture.json('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
      const claim = await api.fixture.json('POST', claims, { metadata: { name: 'db' }, spec });
      const { view } = api.fixture.options.objects;
      const pods = new Set<string>();
      view.watch(['Pod'], ({ key }) => void pods.add(key.name));
      const line = ['volumes', 'export', 'db', '-', '-n', 'shop'];
      await api.skein(line);
      assert.equal(pods.size, 0);
      const status = { conditions: [{ type: 'skein.dev/OtherZone', status: 'True' }] };
      await api.fixture.json('PUT', `${claims}/db/status`, { ...claim, status });
      await api.skein(line);
      assert.equal(pods.size, 1);
    } finally {
      await api.close();
    }
  });

  it('can be locked while a zone that may have the Lease is unreachable', async () => {
    let own: KubeObject | undefined;
    const store = async (lease?: KubeObject): Promise<void> => void (own = lease);
    const objects = {
      client: SYSTEM_PORTS,
      project: 'shop',
      list: async () => (own === undefined ? [] : [own]),
      get: async () => own ?? Promise.reject(unreachablePeer('zone office is unreachable')),
      create: store,
      replace: store,
      remove: () => store(),
    } as unknown as ProjectObjects;
    let holder: unknown;
    await withProjectLock(objects, { interrupted: signal } as Terminal, async () => {
      holder = own?.spec?.['holderIdentity'];
    });
    assert.equal(typeof holder, 'string');
  });

  it("is planned against the home zone's objects, and not against their mirrors", async () => {
    const claim = (spec: object): object =>
      inZone({ metadata: { name: 'db' }, spec: { ...spec } }, 'office');
    const outcomeOf = (size: string): Promise<string> => {
      const json = async ({ method, contentType }: Request): Promise<object> => {
        if (method === undefined) return claim({ size: '1Gi' });
        const isApply = contentType === 'application/apply-patch+yaml';
        return claim({ size: isApply ? size : '1Gi', volumeName: 'in-the-home-zone' });
      };
      const placed = {
        manifest: { name: 'db', object: claim({ size }) },
        resource: { group: '', version: 'v1', plural: 'persistentvolumeclaims', namespaced: true },
        namespace: 'shop',
      } as unknown as Placed;
      return applyManifest({ json } as Client, placed, { isDryRun: true });
    };
    assert.deepEqual([await outcomeOf('1Gi'), await outcomeOf('2Gi')], ['unchanged', 'configured']);
  });
});
