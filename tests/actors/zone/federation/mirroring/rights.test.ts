// The write guard in a zone that mirrors another: only the mirroring duty may write mirrored objects.

import assert from 'node:assert/strict';
import type { KindName, KubernetesObject, ObjectTypes } from '../../../../../actors/kinds/kinds.ts';
import type { Behalf } from '../../../../../actors/objects/store/write-origin.ts';
import { createObjects } from '../../../../../actors/objects/store/object-store.ts';
import { charterKey, ownZoneKey } from '../../../../../actors/objects/federation/charter.ts';
import { originKey } from '../../../../../actors/objects/federation/mirror-origins.ts';
import { dutyKey } from '../../../../../actors/zone/duties/duty.ts';
import { mirroringDuty } from '../../../../../actors/zone/federation/mirroring/mirroring-actor.ts';
import { standaloneLinks } from '../../../../../mesh/index.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { createMemoryStore } from '../../../objects/memory-store.ts';
import { noLateWrites } from './federated-clusters.ts';
import { judgedStore, judgeOf } from '../../write-guard/guarded-store.ts';

const entry = { cluster: 'c', membershipKey: '', apiAuthority: '', addresses: [] };
const charter = {
  epoch: 1,
  version: 1,
  voters: ['paris'],
  zones: { office: entry, paris: entry },
  namespaces: { shop: { home: 'paris', term: 1 } },
};
const FOLLOWING: Behalf = { type: 'duty', duty: 'following' };

const admin = (verb: string, resource: string, group = ''): Behalf => ({
  type: 'user',
  user: { name: 'admin', groups: ['system:masters'] },
  action: { verb, group, resource, subresource: '', namespace: 'shop', name: '' },
});

/** The office, which mirrors `shop` from paris. */
async function openOffice() {
  const memory = createMemoryStore();
  const put = (key: string, value: string) => ({ type: 'put', key, value }) as const;
  const holder = JSON.stringify({ peer: 'one', leaseId: 1 });
  const lock = put(dutyKey('following'), holder);
  const success = [put(charterKey, JSON.stringify(charter)), put(ownZoneKey, 'office'), lock];
  memory.apply({ compare: [], success });
  const parts = {
    store: memory,
    objects: createObjects(memory),
    federation: standaloneLinks,
    writeLate: noLateWrites,
  };
  const judge = judgeOf(memory, createSystemClock(), [mirroringDuty(parts)]);
  const objects = createObjects(judgedStore(memory, 'one', judge));
  const to = memory.view.get(lock.key)!.createRevision;
  /** Why not; undefined when it was written. */
  const write = async (
    behalf: Behalf,
    kind: KindName,
    namespace: string,
    object: KubernetesObject = {},
    type: 'create' | 'update' = 'create',
  ): Promise<string | undefined> => {
    const metadata = { name: 'a', namespace, uid: `${kind} ${namespace}`, ...object.metadata };
    const whole = { ...object, metadata } as ObjectTypes[KindName];
    const also = {
      compare: [{ target: 'create', key: lock.key, is: '=', to }],
      success: [],
    } as const;
    const done = await objects.write([{ type, kind, object: whole }], also, behalf);
    return done.ok ? undefined : done.error.message;
  };
  return { memory, objects, put, write };
}

describe('in a zone that mirrors another', () => {
  it('users may write local objects, and are referred to the home zone for the rest', async () => {
    const { write } = await openOffice();
    const create = (resource: string, kind: KindName) =>
      write(admin('create', resource), kind, 'shop', { metadata: { name: 'b', uid: kind } });
    assert.match(
      (await create('configmaps', 'ConfigMap')) ?? '',
      /home zone of namespace shop is paris/,
    );
    assert.equal(await create('pods', 'Pod'), undefined);
  });

  it('users may write the local status of a mirrored object, and nothing else of it', async () => {
    const { memory, objects, put, write } = await openOffice();
    assert.equal(await write(FOLLOWING, 'Service', 'shop', { spec: {} } as object), undefined);
    memory.apply({
      compare: [],
      success: [put(originKey('/registry/services/shop/a'), '7 paris')],
    });
    const copy = objects.view.get('Service', 'shop', 'a')!;
    const update = admin('update', 'services');
    const spec = { ...copy, spec: { type: 'NodePort' } } as KubernetesObject;
    assert.match(
      (await write(update, 'Service', 'shop', spec, 'update')) ?? '',
      /home zone of namespace \w+ is paris/,
    );
    const status = { ...copy, status: { loadBalancer: {} } } as KubernetesObject;
    const action = {
      ...update,
      action: { ...(update as { action: object }).action, subresource: 'status' },
    };
    assert.equal(await write(action as Behalf, 'Service', 'shop', status, 'update'), undefined);
  });

  it('the duty writes in no other namespace, and no pods', async () => {
    const { write } = await openOffice();
    assert.match(
      (await write(FOLLOWING, 'ConfigMap', 'default')) ?? '',
      /does not mirror the namespace default/,
    );
    assert.match((await write(FOLLOWING, 'Pod', 'shop')) ?? '', /each zone has its own Pod/);
    assert.equal(await write(FOLLOWING, 'ConfigMap', 'shop'), undefined);
  });
});
