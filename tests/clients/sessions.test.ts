// Commands of kubectl that go on until they are stopped.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { run } from '../e2e/cluster.ts';
import { clientsOrSkip, type ClientRelease } from './clients.ts';
import { accessWords, useSharedCluster } from './shared-cluster.ts';

describe('a session of kubectl', function () {
  const shared = useSharedCluster();

  for (const release of ['1.36', '1.20'] as const satisfies readonly ClientRelease[]) {
    describe(release, () => {
      let program: string;
      before(async function () {
        program = (await clientsOrSkip(this, release)).kubectl;
      });

      /** Its lines, in the order of asking; stopped with `stop`. */
      const start = (...words: string[]) => {
        const child = spawn(program, [...accessWords(shared()), ...words], {
          stdio: ['ignore', 'pipe', 'inherit'],
        });
        const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
        return {
          line: async () => String((await lines.next()).value),
          stop: async () => {
            child.kill();
            await once(child, 'exit');
          },
        };
      };
      const kubectl = async (...words: string[]): Promise<void> => {
        const { code, err } = await run(program, [...accessWords(shared()), ...words]);
        assert.equal(code, 0, err);
      };

      it('get --watch shows each change as it comes', async () => {
        const name = `watched-${release.replace('.', '-')}`;
        await kubectl('create', 'configmap', name, '--from-literal=a=1');
        const watching = start('get', 'configmap', name, '--watch', '--output-watch-events');
        assert.match(await watching.line(), /^EVENT +NAME +DATA +AGE$/);
        assert.match(await watching.line(), new RegExp(`^ADDED +${name} +1 `));
        await kubectl('patch', 'configmap', name, '--type=merge', '-p', '{"data":{"b":"2"}}');
        assert.match(await watching.line(), new RegExp(`^MODIFIED +${name} +2 `));
        await kubectl('delete', 'configmap', name);
        assert.match(await watching.line(), new RegExp(`^DELETED +${name} +2 `));
        await watching.stop();
      });

      it('proxy lets programs without credentials ask, watches included', async () => {
        const proxy = start('proxy', '--port=0');
        const [, address] = /^Starting to serve on (\S+)$/.exec(await proxy.line()) ?? [];
        const path = `http://${address}/api/v1/namespaces/default`;
        const namespace = (await (await fetch(path)).json()) as { status: { phase: string } };
        assert.equal(namespace.status.phase, 'Active');
        const watched = await fetch(
          `${path}/configmaps?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true`,
        );
        const reader = watched.body!.getReader();
        const { value = new Uint8Array() } = await reader.read();
        assert.match(Buffer.from(value).toString(), /^{"type":"ADDED"/);
        await reader.cancel();
        await proxy.stop();
      });
    });
  }
});
