// The FlowSchemas and priority levels that each zone has.

import assert from 'node:assert/strict';
import { createObjects, type ObjectStore } from '../../../../actors/objects/store/object-store.ts';
import { flowSchemaController } from '../../../../actors/zone/replication/flow/flow-schema-controller.ts';
import { createSeededRandom } from '../../../../runtime/index.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

describe('built-in FlowSchemas and levels', () => {
  let objects: ObjectStore;
  const random = createSeededRandom(1);

  beforeEach(async () => {
    objects = createObjects(createMemoryStore());
    await run();
  });

  const write = async (...writes: Parameters<ObjectStore['write']>[0]): Promise<void> => {
    const written = await objects.write(writes);
    if (!written.ok) throw written.error;
  };
  /** Lets the controller do all its work; how many writes it took. */
  const run = async (): Promise<number> => {
    let count = 0;
    for (const key of flowSchemaController.allKeys(objects.view)) {
      const { writes } = flowSchemaController.reconcile(objects.view, key, { nowMs: 0, random });
      await write(...writes);
      count += writes.length;
    }
    return count;
  };
  const schema = (name: string) => objects.view.get('FlowSchema', '', name)!;
  const dangling = (name: string) => schema(name).status?.conditions?.[0];

  it('are made once, each with its level', async () => {
    assert.equal(await run(), 0);
    const schemas = objects.view.list('FlowSchema');
    assert.equal(schemas.length, 11);
    assert.equal(objects.view.list('PriorityLevelConfiguration').length, 8);
    assert.ok(schemas.every(({ status }) => status?.conditions?.[0]?.status === 'False'));
    assert.match(dangling('probes')!.message!, /object named "exempt" and it exists$/);
  });

  it('are restored when they are deleted or changed, except those that opt out', async () => {
    await write({ type: 'delete', kind: 'FlowSchema', object: schema('probes') });
    const spec = (name: string) => ({ ...schema(name).spec!, matchingPrecedence: 7 });
    const change = (name: string, metadata = schema(name).metadata) =>
      write({
        type: 'update',
        kind: 'FlowSchema',
        object: { ...schema(name), metadata, spec: spec(name) },
      });
    await change('service-accounts');
    const annotations = { 'apf.kubernetes.io/autoupdate-spec': 'false' };
    await change('global-default', { ...schema('global-default').metadata, annotations });
    assert.equal(await run(), 2);
    assert.equal(schema('probes').spec?.matchingPrecedence, 2);
    assert.equal(schema('service-accounts').spec?.matchingPrecedence, 9_000);
    assert.equal(schema('global-default').spec?.matchingPrecedence, 7);
  });

  it("report on a user's schema whether its priority level exists", async () => {
    const object = {
      metadata: { name: 'ci', uid: 'ci' },
      spec: { priorityLevelConfiguration: { name: 'ci' }, matchingPrecedence: 500 },
    };
    await write({ type: 'create', kind: 'FlowSchema', object });
    await run();
    assert.equal(dangling('ci')?.status, 'True');
    const level = { metadata: { name: 'ci', uid: 'level' }, spec: { type: 'Limited' } };
    await write({ type: 'create', kind: 'PriorityLevelConfiguration', object: level });
    await run();
    assert.equal(dangling('ci')?.status, 'False');
  });
});
