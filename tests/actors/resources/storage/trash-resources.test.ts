// Who may use the trash through the API, and what a list says about machines that do not respond.

import assert from 'node:assert/strict';
import { createAuthorization } from '../../../../actors/api/authorization/authorizer.ts';
import type { ExtraVerb } from '../../../../actors/api/extra-resources.ts';
import type { TrashEntry } from '../../../../actors/objects/storage/volume-trash.ts';
import { FEDERATED_GROUP, groupOf } from '../../../../actors/objects/users/grants.ts';
import { trashResources } from '../../../../actors/resources/storage/trash-resources.ts';
import type { DeletedVolumeList } from '../../../../actors/resources/storage/trash-resources.ts';
import type { Member } from '../../../../mesh/index.ts';
import { createStoredObjects } from '../../node/containers/stored-objects.ts';
import { createSimulation } from '../../../runtime/simulator/simulation.ts';

const OF_PARIS = 'zone:paris:system:masters';

/** The groups of a user whom paris has invited with this role, separated by commas. */
const invitedInParis = (grant: Parameters<typeof groupOf>[0]): string =>
  [FEDERATED_GROUP, groupOf(grant)].map((group) => `zone:paris:${group}`).join();
const ADMIN_OF_PARIS = invitedInParis({ role: 'admin', namespace: '' });

const entry = (id: string, administrators: string[]): TrashEntry => ({
  id,
  volume: id,
  provisioner: 'skein.dev/local',
  directory: '/claims',
  hasData: true,
  deletedMs: 0,
  keptMs: 0,
  origin: {
    namespace: 'shop',
    claim: id,
    className: '',
    storage: '1',
    accessModes: [],
    administrators,
  },
});

async function createZone() {
  const objects = createStoredObjects();
  for (const name of ['up', 'down']) await objects.put('Node', { metadata: { name } });
  const apiGroup = 'rbac.authorization.k8s.io';
  const metadata = { name: 'skein', namespace: '' };
  const rules = [{ apiGroups: ['skein.dev'], resources: ['*'], verbs: ['*'] }];
  await objects.put('ClusterRole', { metadata, rules });
  await objects.put('ClusterRoleBinding', {
    metadata,
    roleRef: { apiGroup, kind: 'ClusterRole', name: 'skein' },
    subjects: [{ apiGroup, kind: 'Group', name: 'operators' }],
  });
  const entries = [entry('000000000a', [OF_PARIS]), entry('000000000b', [])];
  const erased: string[] = [];
  const self = { peer: 'self', status: 'alive', facts: {} } as Member;
  const resources = trashResources({
    ...createSimulation('trash').peer('self'),
    objects,
    store: objects.store,
    mesh: {
      self: 'self',
      member: () => undefined,
      memberNamed: (name) => (name === 'up' ? self : undefined),
      openStream: () => assert.fail('no other peer is alive'),
    },
    trash: {
      replicas: async () => [],
      fullProvisioners: async () => [],
      list: () => Promise.resolve(entries),
      erase: (id) => Promise.resolve(void erased.push(id)),
    },
  });
  const { authorize } = createAuthorization(objects.view);
  const isAllowed = (group: string, verb: string, resource: string): boolean => {
    const asked = { verb, group: 'skein.dev', resource, subresource: '', namespace: '', name: '' };
    return authorize({ name: 'ann', groups: group.split(',') }, { type: 'resource', ...asked })
      .allowed;
  };
  const ask = (group: string, verb: ExtraVerb, plural: string, name = '') => {
    const user = { name: 'ann', groups: group.split(',') };
    const action = {
      verb,
      group: 'skein.dev',
      resource: plural,
      subresource: '',
      namespace: 'shop',
      name,
    };
    return resources
      .find((resource) => resource.plural === plural)!
      .handler({
        ...action,
        user,
        query: new URLSearchParams(),
        body: {},
        may: (other) => authorize(user, { type: 'resource', ...other }).allowed,
        behalf: { type: 'user', user, action },
      });
  };
  const list = async (group: string): Promise<DeletedVolumeList> => {
    const listed = await ask(group, 'list', 'deletedvolumes');
    assert.ok(listed.ok && 'body' in listed.value);
    return listed.value.body as DeletedVolumeList;
  };
  return { isAllowed, ask, list, erased };
}

describe('the trash in the API', () => {
  it('is for administrators, whatever a role says of its resources', async () => {
    const { isAllowed } = await createZone();
    const rights = (group: string): readonly boolean[] => [
      isAllowed(group, 'list', 'deletedvolumes'),
      isAllowed(group, 'delete', 'deletedvolumes'),
      isAllowed(group, 'create', 'volumeundeletions'),
      isAllowed(group, 'create', 'trashsettings'),
    ];
    assert.equal(isAllowed('operators', 'create', 'volumemoves'), true);
    assert.deepEqual(rights('operators'), [false, false, false, false]);
    assert.deepEqual(rights('zone:paris:operators'), [false, false, false, false]);
    for (const group of [OF_PARIS, ADMIN_OF_PARIS])
      assert.deepEqual(rights(group), [true, true, true, false]);
    for (const grant of [
      { role: 'admin', namespace: 'shop' },
      { role: 'edit', namespace: '' },
    ] as const)
      assert.deepEqual(rights(invitedInParis(grant)), [false, false, false, false]);
    assert.deepEqual(rights('system:masters'), [true, true, true, true]);
  });

  it("gives another zone's administrators only the copies of namespaces that they managed", async () => {
    const { ask, list, erased } = await createZone();
    const idsFor = async (group: string) =>
      (await list(group)).items.map(({ status }) => status.id);
    assert.deepEqual(await idsFor('system:masters'), ['000000000a', '000000000b']);
    assert.deepEqual(await idsFor(OF_PARIS), ['000000000a']);
    assert.deepEqual(await idsFor(ADMIN_OF_PARIS), ['000000000a']);
    assert.deepEqual(await idsFor('zone:oslo:system:masters'), []);
    for (const id of ['000000000a', '000000000b'])
      await ask(OF_PARIS, 'delete', 'deletedvolumes', `${id}.up`);
    assert.deepEqual(erased, ['000000000a']);
    const undeleted = await ask(OF_PARIS, 'create', 'volumeundeletions');
    assert.equal(undeleted.ok || undeleted.error.code, 'forbidden', 'they have no role in shop');
  });

  it('names the machines whose copies are unknown', async () => {
    const { unknown } = await (await createZone()).list('system:masters');
    assert.deepEqual(
      unknown.map(({ node }) => node),
      ['down'],
    );
  });
});
