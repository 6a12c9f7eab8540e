// To whom, and when, a machine serves the old volume of a move.

import { equal, rejects } from 'node:assert/strict';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import {
  connectToSource,
  type MoveDependencies,
  type SourceRequest,
} from '../../../../../actors/node/storage/moves/move-source.ts';
import { moveRecords } from '../../../../../actors/objects/storage/volume-moves.ts';
import { ok } from '../../../../../runtime/index.ts';
import { recordsOf, viewOf } from '../../../objects/view-of.ts';

/** The node `one` has the volume, and asks itself for it. Resolves with the path that it serves. */
async function served({
  target = 'one',
  phase = 'copying',
  mounted = 'data',
  isUsed = false,
}): Promise<string> {
  const claims = [{ name: 'data', volume: 'v', className: '' }];
  const move = { id: 'm', claims, node: target, phase, sinceMs: 0 };
  const volumes = [{ name: 'main', persistentVolumeClaim: { claimName: mounted } }];
  const holder = {
    metadata: { namespace: 'shop', name: 'skein-move-m-source' },
    spec: { nodeName: 'one', containers: [], volumes },
  };
  const deps = {
    node: 'one',
    store: {
      view: recordsOf({ [moveRecords.at('shop/data').key]: move }),
      barrier: () => Promise.resolve(ok(undefined)),
    },
    view: viewOf([{ kind: 'Pod', object: holder }]),
    mesh: { self: 'peer-one', memberNamed: (name: string) => ({ peer: `peer-${name}` }) },
    volumes: {
      findPath: () => Promise.resolve('/volume'),
      isClaimUsed: () => Promise.resolve(isUsed),
    },
    copier: {
      serve: (path: string, _copy: unknown, stream: Duplex) =>
        Promise.resolve(ok(void stream.end(path))),
    },
  } as unknown as MoveDependencies;
  const request: SourceRequest = {
    key: 'shop/data',
    index: 0,
    isFinal: phase === 'finishing',
    copy: {},
  };
  return text(await connectToSource(deps, 'one', request, new AbortController().signal));
}

describe('the source of a volume move', () => {
  it('serves only the target of a move that has not ended', async () => {
    equal(await served({}), '/volume');
    await rejects(served({ target: 'two' }), /knows no move of shop\/data to this machine/);
    await rejects(served({ phase: 'done' }), /knows no move/);
  });

  it("serves no other claim that a pod of the holder's name has mounted", () =>
    rejects(served({ mounted: 'other' }), /has not mounted data/));

  it('serves the last changes only when no pod uses the claim', async () => {
    equal(await served({ isUsed: true }), '/volume');
    equal(await served({ phase: 'finishing' }), '/volume');
    await rejects(served({ phase: 'finishing', isUsed: true }), /still uses data/);
  });
});
