// Kubernetes' Go types decode the same from protobuf as from JSON, and its Go client works with protobuf alone.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { text } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { encodeObject } from '../../actors/api/protobuf/frames.ts';
import { messageOfKind } from '../../actors/api/protobuf/messages.ts';
import { apiVersionOf } from '../../actors/kinds/kind-table.ts';
import { checkAgainstSchema } from '../../actors/kinds/schema/schema-validation.ts';
import { builtInKinds } from '../../actors/kinds/served-kinds.ts';
import { definitionArbitrary } from '../actors/api/schema-arbitraries.ts';
import { run } from '../e2e/cluster.ts';
import { typedClientOrSkip } from './clients.ts';
import { useSharedCluster } from './shared-cluster.ts';

const OBJECTS_OF_A_KIND = 30;

/** Only the server writes `extra`, of which the schema does not know that it holds lists of texts. */
const withoutExtra = (value: unknown): object =>
  JSON.parse(
    JSON.stringify(value, (key, inner: unknown) => (key === 'extra' ? undefined : inner)),
  ) as object;

/** Objects of the kind as they may be stored, and their protobuf form. */
async function* pairsOf({
  names,
  schema,
}: (typeof builtInKinds.all)[number]): AsyncGenerator<string> {
  const type = { apiVersion: apiVersionOf(names), kind: names.kind };
  if (messageOfKind(type.apiVersion, type.kind) === undefined) return;
  const given = { ...fc.readConfigureGlobal(), numRuns: OBJECTS_OF_A_KIND };
  for (const sample of await fc.sample(definitionArbitrary(schema as string), given)) {
    const { value, malformed, missing } = checkAgainstSchema(schema as string, sample);
    if (malformed.length + missing.length > 0) continue;
    const json = { ...withoutExtra(value), ...type };
    yield JSON.stringify({ json, protobuf: Buffer.from(encodeObject(json)).toString('base64') });
  }
}

describe('a client in Go that takes protobuf only', () => {
  const shared = useSharedCluster();
  let program: string;
  before(async function () {
    // The first run compiles client-go.
    this.timeout(1_800_000);
    program = await typedClientOrSkip(this);
  });

  it('reads of every kind what it reads in JSON', async () => {
    const pairs: string[] = [];
    for (const served of builtInKinds.all)
      for await (const pair of pairsOf(served)) pairs.push(pair);
    assert.ok(pairs.length > builtInKinds.all.length);
    const client = spawn(program, ['compare'], { stdio: ['pipe', 'pipe', 'inherit'] });
    client.stdin.end(pairs.join('\n'));
    assert.equal(await text(client.stdout), `${pairs.length} are the same\n`);
  });

  it('follows objects and their metadata, writes, and knows why it is refused', async () => {
    const { cluster, follower } = shared();
    const { code, out, err } = await run(program, ['work', cluster.flock.kubeconfig, follower]);
    assert.equal(code, 0, err);
    assert.deepEqual(out.trim().split('\n'), [
      'added one',
      'metadata added one',
      'changed one',
      'metadata changed one',
      'an old version is a conflict',
      'listed one ändrat',
      'deleted one',
      'metadata deleted one',
      'what is gone is not found',
      'may get pods: true',
    ]);
  });
});
