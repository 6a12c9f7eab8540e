// Mutated objects of every kind are either rejected with a message, or stored without breaking anything else.

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { bodyOf, type ApiResponse } from '../../../actors/api/request/api-request.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { builtInKinds } from '../../../actors/kinds/served-kinds.ts';
import { createFixture, type Fixture } from './api-fixture.ts';
import { collectionPath, goodObject } from './good-objects.ts';
import { definitionArbitrary, spoiled } from './schema-arbitraries.ts';

/** Runs per API endpoint. For more, set SKEIN_SEEDS=1000. */
const RUNS = Number(process.env['SKEIN_SEEDS'] ?? 12);

const TABLE = { accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' };
const PATCHES = [
  'application/merge-patch+json',
  'application/strategic-merge-patch+json',
  'application/apply-patch+yaml',
] as const;

/** Of a zone whose peers know all kinds. */
async function openFixture(): Promise<Fixture> {
  const fixture = await createFixture();
  return fixture;
}

describe('a spoiled object', function () {
  this.timeout(300_000 + RUNS * 1_000);
  let fixture: Fixture;

  const asked = async (...of: Parameters<Fixture['ask']>): Promise<ApiResponse> => {
    const before = fixture.store.view.revision();
    const answer = await fixture.ask(...of);
    assert.ok(answer.status < 500, `${of[0]} ${of[1]}: ${JSON.stringify([of[2], answer])}`);
    if (answer.status >= 400) assert.equal(fixture.store.view.revision(), before);
    return answer;
  };

  /** What else clients do with an object that was taken. */
  const useIt = async (path: string, wanted: unknown): Promise<void> => {
    assert.equal((await asked('GET', path, undefined, TABLE)).status, 200);
    const object = await fixture.json('GET', path);
    const { status } = await asked('PUT', path, object);
    assert.equal(status, 200, `it is not good enough for an update: ${JSON.stringify(object)}`);
    for (const type of PATCHES) {
      await asked('PATCH', `${path}?fieldManager=f`, wanted, { 'content-type': type });
    }
    await asked('DELETE', path);
  };

  for (const served of builtInKinds.all) {
    const { kind, group, version } = served.names;
    it(`of ${group === '' ? 'core' : group}/${version} ${kind}`, async () => {
      fixture = await openFixture();
      const collection = collectionPath(served.names, 'default');
      const good = goodObject(served.names);
      assert.equal((await asked('POST', collection, good)).status, 201);
      const named = (object: unknown): JsonObject => ({
        ...(object as JsonObject),
        metadata: {
          ...((object as JsonObject)['metadata'] as JsonObject),
          name: (good['metadata'] as JsonObject)['name'],
        },
      });
      const bodies = fc.oneof(
        spoiled(good, served.schema as string),
        definitionArbitrary(served.schema as string).map(named),
      );
      await fc.assert(
        fc.property(bodies, bodies, async (body, next) => {
          fixture = await openFixture();
          const answer = await asked('POST', collection, body);
          if (answer.status >= 300) return;
          const { metadata } = bodyOf(answer) as { readonly metadata: { readonly name: string } };
          await useIt(`${collection}/${encodeURIComponent(metadata.name)}`, next);
        }),
        { numRuns: RUNS },
      );
      assert.deepEqual(fixture.log.errors, []);
    });
  }
});
