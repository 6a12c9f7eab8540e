// Who may have peers send requests to the pods of other namespaces, by a PodMonitor or ServiceMonitor.

import assert from 'node:assert/strict';
import { createUserWriteGuard } from '../../../../actors/api/authorization/user-writes.ts';
import type { ProposedObject } from '../../../../actors/objects/store/proposed-writes.ts';
import { createDefiningFixture, version } from '../definition-fixture.ts';
import { as } from '../api-fixture.ts';

const GROUP = 'monitoring.coreos.com';
const RBAC = '/apis/rbac.authorization.k8s.io/v1';
const MERGE = { 'content-type': 'application/merge-patch+json' };

for (const kind of ['PodMonitor', 'ServiceMonitor']) {
  const plural = `${kind.toLowerCase()}s`;
  const path = `/apis/${GROUP}/v1/namespaces/default/${plural}`;
  const monitor = (name: string, namespaceSelector?: object) => ({
    apiVersion: `${GROUP}/v1`,
    kind,
    metadata: { name, namespace: 'default' },
    spec: { namespaceSelector },
  });

  /** carol may write monitors. */
  const world = async () => {
    const fixture = await createDefiningFixture({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: `${plural}.${GROUP}` },
      spec: {
        group: GROUP,
        scope: 'Namespaced',
        names: { plural, kind },
        versions: [version({ type: 'object', 'x-kubernetes-preserve-unknown-fields': true })],
      },
    });
    const grant = async (group: string, resource: string, verb: string): Promise<void> => {
      const metadata = { name: resource };
      const rules = [{ apiGroups: [group], resources: [resource], verbs: [verb] }];
      const [roleRef, subjects] = [
        { kind: 'ClusterRole', ...metadata },
        [{ kind: 'User', name: 'carol' }],
      ];
      await fixture.ask('POST', `${RBAC}/clusterroles`, { metadata, rules });
      await fixture.ask('POST', `${RBAC}/clusterrolebindings`, { metadata, roleRef, subjects });
    };
    await grant(GROUP, plural, '*');
    return { ...fixture, grant };
  };

  describe(`a ${kind}`, () => {
    it('chooses other namespaces only if its writer may list the pods of all', async () => {
      const { json, ask, grant } = await world();
      const create = (name: string, chosen?: object) =>
        json('POST', path, monitor(name, chosen), as('carol'));
      assert.equal((await create('own'))['kind'], kind);
      assert.equal((await create('named', { matchNames: ['default'] }))['kind'], kind);
      assert.match(
        String((await create('other', { matchNames: ['default', 'bank'] }))['message']),
        /selects namespace "bank", which requires permission to list pods .*: put the monitor into/,
      );
      assert.equal((await create('all', { any: true }))['code'], 403);
      const wider = { spec: { namespaceSelector: { any: true } } };
      const widened = await ask('PATCH', `${path}/own`, wider, { ...as('carol'), ...MERGE });
      assert.equal(widened.status, 403);
      await grant('', 'pods', 'list');
      assert.equal((await create('all', { any: true }))['kind'], kind);
    });

    it('of an administrator can be labelled and deleted by others, but not pointed at other targets', async () => {
      const { ask } = await world();
      assert.equal((await ask('POST', path, monitor('all', { any: true }))).status, 201);
      const change = async (patch: object) =>
        (await ask('PATCH', `${path}/all`, patch, { ...as('carol'), ...MERGE })).status;
      assert.equal(await change({ spec: { endpoints: [{ path: '/quit' }] } }), 403);
      assert.equal(await change({ metadata: { labels: { team: 'a' } } }), 200);
      assert.equal((await ask('DELETE', `${path}/all`, undefined, as('carol'))).status, 200);
    });

    it('is checked by the leader too', async () => {
      const { authorization, objects } = (await world()).options;
      const { refuseWrite } = createUserWriteGuard(authorization, objects.view.kinds);
      const place = { namespace: 'default', name: 'all' };
      const action = { verb: 'create', group: GROUP, resource: plural, subresource: '', ...place };
      const written: ProposedObject = {
        type: 'create',
        key: { kind: `${plural}.${GROUP}`, ...place },
        isOfStatus: () => false,
        before: () => undefined,
        after: () => monitor('all', { any: true }),
      };
      const why = refuseWrite({ name: 'carol', groups: [] }, action, written);
      assert.match(why ?? '', /selects all namespaces/);
    });
  });
}
