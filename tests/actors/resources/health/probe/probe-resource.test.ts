// Who may have which node probed, and what happens to peers of an older version.

import assert from 'node:assert/strict';
import type { ExtraRequest } from '../../../../../actors/api/extra-resources.ts';
import { probes } from '../../../../../actors/resources/health/probe/probe-resource.ts';
import type { ProbeResourceDependencies } from '../../../../../actors/resources/health/probe/probe-resource.ts';

const MEMBERS = [
  { peer: 'a', status: 'alive', facts: { name: 'own', protocol: 4 } },
  { peer: 'b', status: 'dead', facts: { name: 'other' } },
];

const { handler } = probes({
  mesh: {
    self: 'a',
    memberNamed: (name: string) => MEMBERS.find(({ facts }) => facts.name === name),
    openStream: () => assert.fail('a dead peer was sent a stream'),
  },
  objects: { view: { list: () => MEMBERS.map(({ facts }) => ({ metadata: facts })) } },
  work: { probe: { run: () => Promise.resolve({ node: 'own', atMs: 0, steps: [] }) } },
  clock: { wallMs: () => 0 },
} as unknown as ProbeResourceDependencies);

const MACHINE = { name: 'system:node:own', groups: ['system:nodes'] };
const ADMINISTRATOR = { name: 'admin', groups: ['system:masters'] };

/** Whether the probe passed, or the code of the refusal. */
async function probe(user: object, node?: string): Promise<boolean | string> {
  const result = await handler({ user, body: { spec: { node } } } as unknown as ExtraRequest);
  if (!result.ok) return result.error.code;
  return (result.value as { body: { status: { passed: boolean } } }).body.status.passed;
}

describe('the resource of the probe', () => {
  it('lets a machine probe its own node, and no other', async () => {
    assert.equal(await probe(MACHINE, 'own'), true);
    assert.equal(await probe(MACHINE, 'other'), 'forbidden');
    assert.equal(await probe(MACHINE), 'forbidden');
  });

  it('fails for a dead peer, and refuses an unknown one', async () => {
    assert.equal(await probe(ADMINISTRATOR), false);
    assert.equal(await probe(ADMINISTRATOR, 'nobody'), 'invalid');
  });
});
