// Which streams are opened to a peer, by what it has said of its version.

import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { podProtocols } from '../../../../actors/node/containers/streams/mesh-pod-streams.ts';
import { withFirstReleaseGuard } from '../../../../actors/peer/containers/first-release-streams.ts';
import { protocolAt } from '../../../../actors/objects/supported-level.ts';
import { FIRST_LEVEL, NEWEST_LEVEL } from '../../../../consensus/index.ts';
import type { Member, Mesh, NodeFacts } from '../../../../mesh/index.ts';
import { ok } from '../../../../runtime/index.ts';

const { datagrams, ...ofFirstRelease } = podProtocols;

async function outcomeOf(facts: NodeFacts, protocol: string): Promise<string> {
  const mesh: Pick<Mesh, 'member' | 'openStream'> = {
    member: () => ({ facts }) as Member,
    openStream: () => Promise.resolve(ok(new PassThrough())),
  };
  const opened = await withFirstReleaseGuard(mesh).openStream('bob', protocol, {});
  return opened.ok ? 'opened' : opened.error.code;
}

describe('streams to another peer', () => {
  it('are limited to the protocols that it knows, if it runs the first release', async () => {
    const facts = { name: 'bob', protocol: protocolAt(FIRST_LEVEL) };
    for (const known of Object.values(ofFirstRelease)) {
      assert.equal(await outcomeOf(facts, known), 'opened');
    }
    assert.equal(await outcomeOf(facts, datagrams), 'unsupported');
  });

  it('may use any protocol, once it is known to be newer', async () => {
    assert.equal(await outcomeOf({}, datagrams), 'unavailable');
    const facts = { name: 'bob', protocol: protocolAt(NEWEST_LEVEL) };
    assert.equal(await outcomeOf(facts, datagrams), 'opened');
  });
});
