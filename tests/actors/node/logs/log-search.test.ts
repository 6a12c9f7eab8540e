// A search that meets an unreachable peer queries the holders of that peer's log replicas. No other search does.

import assert from 'node:assert/strict';
import type { Duplex } from 'node:stream';
import type { HeldLogReplicas } from '../../../../actors/node/logs/replicas/held-replicas.ts';
import type { FoundLine } from '../../../../actors/node/logs/found-line.ts';
import type { PeerLogQuery } from '../../../../actors/node/logs/peer-query.ts';
import { createLogSearch, type LogSearch } from '../../../../actors/node/logs/log-search.ts';
import type { Member } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { connectedPair } from '../../../mesh/federation/connected-pair.ts';
import { createOwnTime } from '../../../own-time.ts';

const clock = createOwnTime();

const QUESTION: PeerLogQuery = {
  what: 'logs',
  scope: 'all',
  selector: [],
  contains: [],
  not: [],
  regexp: [],
  limit: 10,
  context: 0,
};

const lineOf = (text: string, atMs: number): FoundLine => ({
  time: `${atMs}`,
  atMs,
  namespace: '',
  pod: '',
  podUid: '',
  container: '',
  text,
});

/** Peers a, b and c with one line each, named like their nodes in capitals. `b` holds replicas of the others' logs. */
function peersWith(copied: Readonly<Record<string, string>>, dead: readonly string[]) {
  const peers = ['a', 'b', 'c'];
  const handlers = new Map<string, (from: string, header: unknown, stream: Duplex) => void>();
  const members = peers.map((peer): Member => ({
    peer,
    status: dead.includes(peer) ? 'dead' : 'alive',
    incarnation: 1,
    addresses: [],
    facts: {
      name: peer.toUpperCase(),
      load: { cpu: 0, memory: 0 },
      logCopies: peer === 'b' ? copied : {},
    },
  }));
  const replicas: Pick<HeldLogReplicas, 'search' | 'writtenToMs'> = {
    writtenToMs: (peer) => (peer in copied ? 50 : undefined),
    search: async function* (peer) {
      yield lineOf(`copy of ${peer}`, 5);
      yield { end: true, isCut: false };
    },
  };
  const searches = peers.map((self): LogSearch =>
    createLogSearch({
      node: self.toUpperCase(),
      mesh: {
        self,
        members: () => members,
        memberNamed: (name) => members.find(({ facts }) => facts.name === name),
        openStream: async (to, _, header) => {
          if (dead.includes(to)) return failed(new SkeinError('unavailable', `no way to ${to}`));
          const [near, far] = connectedPair();
          handlers.get(to)!(self, header, far);
          return ok(near);
        },
        handleStream: (_, handler) => {
          handlers.set(self, handler);
          return () => undefined;
        },
      },
      clock,
      searchHere: async function* () {
        yield lineOf(`own of ${self}`, 7);
        yield { end: true, isCut: false };
      },
      ...(self === 'b' && { replicas }),
    }),
  );
  const nodes = peers.map((peer) => peer.toUpperCase());
  return { searches, nodes };
}

describe('a search in the logs of all peers', () => {
  it('queries replicas when a peer is unreachable, and reports where they end', async () => {
    const { searches, nodes } = peersWith({ c: 'C', a: 'A' }, ['c']);
    for (const [index, { search }] of searches.slice(0, 2).entries()) {
      const found = await search(QUESTION, nodes);
      assert.deepEqual(found.lines.map(({ node, text }) => `${node}: ${text}`).toSorted(), [
        'A: own of a',
        'B: own of b',
        'C: copy of c',
      ]);
      assert.deepEqual(found.replicas, [{ node: 'C', from: 'B', untilMs: 50 }], `${index}`);
      assert.deepEqual(found.unreachable, [{ node: 'C', why: 'it is dead' }]);
    }
  });

  it('has the logs of a machine that has left, or whose disk is new', async () => {
    const { searches, nodes } = peersWith({ gone: 'X', before: 'A' }, []);
    const [{ search, hasReplicasOf }] = searches as [LogSearch];
    const texts = async (asked: readonly string[], only?: string): Promise<readonly string[]> =>
      (await search(QUESTION, asked, only)).lines.map(({ text }) => text).toSorted();
    assert.deepEqual(await texts(nodes), [
      'copy of before',
      'copy of gone',
      'own of a',
      'own of b',
      'own of c',
    ]);
    assert.deepEqual(await texts(['A'], 'A'), ['copy of before', 'own of a']);
    assert.deepEqual([hasReplicasOf('X'), hasReplicasOf('C')], [true, false]);
    assert.deepEqual(await texts([]), [], 'who may read nothing costs nobody anything');
  });
});
