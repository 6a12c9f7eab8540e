// Who may have which node probed, and what happens to peers of an older version.

import assert from 'node:assert/strict';
import type { ExtraRequest } from '../../../../../actors/api/extra-resources.ts';
import { probes } from '../../../../../actors/resources/health/probe/probe-resource.ts';
import type { ProbeResourceDependencies } from '../../../../../actors/resources/health/probe/probe-resource.ts';

const MEMBERS = [
  { peer: 'a', status: 'alive', facts: { name: 'own', protocol: 4 } },
  { peer: 'b', status: 'alive', facts: { name: 'old', protocol: 3, version: '0.2.0' } },
];

const { handler } = probes({
  mesh: {
    self: 'a',
    memberNamed: (name: string) => MEMBERS.find(({ facts }) => facts.name === name),
    openStream: () => assert.fail('an older peer was sent a stream'),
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
    assert.equal(await probe(MACHINE, 'old'), 'forbidden');
    assert.equal(await probe(MACHINE), 'forbidden');
  });

  it('skips a peer of 0.2.0, and fails if that peer or an unknown one is named', async () => {
    assert.equal(await probe(ADMINISTRATOR), true);
    assert.equal(await probe(ADMINISTRATOR, 'old'), false);
    assert.equal(await probe(ADMINISTRATOR, 'nobody'), 'invalid');
  });
});
