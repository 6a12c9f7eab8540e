// Several schedulers at once: two instances of the example scheduler and the built-in one, each at its own peer, place
// pods on the same nodes. The leader validates bindings, so a late scheduler gets a conflict and decides again.

import { deepEqual, equal, ok } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { runInThisContext } from 'node:vm';
import type { Stored } from '../../actors/kinds/kinds.ts';
import { nodeAllocatable } from '../../actors/kinds/core/node-status.ts';
import {
  allocated,
  allocationKey,
  readAllocation,
} from '../../actors/objects/scheduling/allocation.ts';
import { call, type ApiCall } from './api-client.ts';
import type { Cluster, UpMember } from './cluster.ts';
import { raiseStage } from './stage.ts';

/** Two for each of three nodes with one CPU. */
const ROOM = 6;

const pod = (name: string, schedulerName?: string) => ({
  metadata: { name },
  spec: {
    schedulerName,
    containers: [
      {
        name: 'main',
        image: 'none',
        command: ['simulate'],
        resources: { requests: { cpu: '400m' } },
      },
    ],
  },
});

type Script = (world: Readonly<Record<string, unknown>>) => Promise<never>;

/** Loads the example script as a function of the globals that its process would have. */
function readExample(): Script {
  const text = readFileSync('examples/scheduler.mjs', 'utf8');
  const names = 'process, fetch, setTimeout, console';
  return runInThisContext(`(async ({ ${names} }) => {\n${text}\n})`) as Script;
}

/** How long a binding is in flight. Schedulers that decide meanwhile do not know of it. */
const BINDING_WAY_MS = 300;

/** Runs the example against one peer, in virtual time. `say` gets its lines. */
function startExample(cluster: Cluster, member: UpMember, say: (line: string) => void): void {
  const fetch = async (
    url: string,
    { method = 'GET', body }: { readonly method?: ApiCall['method']; readonly body?: string },
  ) => {
    const asked = { method, path: url, ...(body !== undefined && { body: JSON.parse(body) }) };
    if (method === 'POST') {
      await new Promise<void>((arrive) => cluster.simulation.schedule(BINDING_WAY_MS, arrive));
    }
    const answer = await call(cluster, member, asked);
    return {
      ok: answer.status >= 200 && answer.status < 300,
      status: answer.status,
      json: () => Promise.resolve(answer.body),
      text: () => Promise.resolve(JSON.stringify(answer.body)),
    };
  };
  void readExample()({
    process: { env: { API: '', TOKEN: 'none' } },
    fetch,
    setTimeout: (act: () => void, ms: number) => cluster.simulation.schedule(ms, act),
    console: { log: say, error: say },
  });
}

describe('several schedulers of a simulated cluster', function () {
  for (const seed of [1, 2]) {
    it(`bind each pod once, and never more than a node has (${seed})`, async () => {
      const places = new Map<string, Set<string>>();
      const wrongs: string[] = [];
      const stage = await raiseStage({ seed }, (cluster) =>
        cluster.onUp((_member, { objects, store }) => {
          objects.view.watch(['Pod'], ({ object }) => {
            const { metadata, spec } = (object ?? {}) as Partial<Stored<'Pod'>>;
            const node = spec?.nodeName ?? '';
            if (node === '') return;
            const seen = places.get(metadata!.uid) ?? new Set();
            places.set(metadata!.uid, seen.add(node));
            const held = allocated(readAllocation(store.view.get(allocationKey(node))));
            const has = nodeAllocatable(objects.view.get('Node', '', node)!);
            if (held.cpuMillis > has.cpuMillis) wrongs.push(`${node}: ${held.cpuMillis}`);
          });
        }),
      );
      const { cluster, create, until, pass } = stage;
      const { view } = cluster.up()[0]!.life.peer.objects;
      const lines: string[] = [];
      const path = '/api/v1/namespaces/default/pods';
      const bodies = Array.from({ length: 5 }, (_, at) => [
        pod(`packed-${at}`, 'packer'),
        pod(`usual-${at}`),
      ]).flat();
      // Both examples find this pod at once, so one of them is late.
      await create(path, bodies[0]!);
      for (const member of cluster.up().slice(0, 2)) {
        startExample(cluster, member, (line) => lines.push(line));
      }
      for (const body of bodies.slice(1))
        void call(cluster, cluster.up()[2]!, { method: 'POST', path, body });
      const bound = (): readonly Stored<'Pod'>[] =>
        view.list('Pod').filter(({ spec }) => (spec?.nodeName ?? '') !== '');
      await until('all room is taken', () => bound().length === ROOM, 60_000);
      await pass(10_000);
      equal(bound().length, ROOM);
      deepEqual(wrongs, []);
      ok([...places.values()].every((nodes) => nodes.size === 1));
      ok(
        lines.some((line) => /is already bound|lacks the capacity|modified/.test(line)),
        `nobody was late: ${lines.join('\n')}`,
      );
      // A pending pod gets the capacity of a deleted one, whichever scheduler it uses.
      for (const { metadata } of bound()) {
        const gone = `${path}/${metadata.name}?gracePeriodSeconds=1`;
        void call(cluster, cluster.up()[0]!, { method: 'DELETE', path: gone });
      }
      const isDone = (): boolean => bound().length === bodies.length - ROOM;
      await until('the others have their places', isDone, 60_000);
      await create(path, pod('last', 'packer'));
      await until('one more', () => bound().length === bodies.length - ROOM + 1, 60_000);
      deepEqual(wrongs, []);
    });
  }
});
