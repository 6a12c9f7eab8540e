// Logs outlive their pods and a restart of their machine's peer, and are found from every other peer. So do Events.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSmallZone, insist } from './small-zone.ts';
import { eventually } from '../until.ts';

const DEPLOYMENT = `
apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      nodeName: two
      terminationGracePeriodSeconds: 60
      containers:
        - name: main
          image: none
          command: [sh, -c]
          args: ['trap "echo last words; exit" TERM; echo first words; while :; do sleep 0.1; done']
`;

/** The pod stays if its busy peer is declared dead, because no controller would recreate it. */
const COUNTING = `
apiVersion: v1
kind: Pod
metadata: { name: counting }
spec:
  nodeName: two
  tolerations: [{ operator: Exists, effect: NoExecute }]
  containers:
    - name: main
      image: none
      command: [sh, -c]
      args: ['n=0; while :; do n=$((n+1)); echo "count $n."; sleep 0.2; done']
`;

describe('logs of pods that are gone', () => {
  const zone = createSmallZone();
  before(async () => {
    // On a busy machine, the longer timeouts keep peers from declaring each other dead.
    for (const name of ['one', 'two']) await zone.start(name, ['--network=wan']);
  });
  after(() => zone.end());

  const skein = async (words: readonly string[], input?: string): Promise<string> =>
    (await insist(() => zone.skein('one', words, input))).out;
  const until = (words: readonly string[], isThere: (out: string) => boolean): Promise<string> =>
    eventually(async () => (await zone.skein('one', words)).out, isThere);

  it('are found from another peer, after a restart of theirs', async () => {
    await skein(['apply', '-f', '-'], DEPLOYMENT);
    const search = ['logs', 'deploy/web', '--since', '2h'];
    await until(search, (out) => out.includes('first words'));
    const [pod = ''] = (await skein(['get', 'pods', '-o', 'name'])).trim().split('\n');
    const name = pod.replace('pod/', '');
    await skein(['delete', 'deployment', 'web', '--ignore-not-found']);
    await until(['get', 'pods', '-o', 'name'], (out) => out === '');
    await zone.kill('two');
    await zone.start('two', ['--network=wan']);
    const found = await until(search, (out) => out.includes('last words'));
    // The shell may add a message about the signal.
    const words = (out: string): readonly string[] =>
      out.split('\n').filter((line) => line.endsWith(' words'));
    assert.deepEqual(words(found), [`${name}/main first words`, `${name}/main last words`]);
    assert.deepEqual(words(await skein(['logs', name])), ['first words', 'last words']);
    assert.match(await skein(['logs', '--all', '--grep', 'LAST', '-o', 'json']), /^$/);
    assert.match(await skein(['logs', '--all', '--grep', 'last', '-o', 'json']), /"gone":true/);
  });

  it('are found while their machine is lost, by copies, and once when it is back', async () => {
    await skein(['apply', '-f', '-'], COUNTING);
    /** The log replica that peer one has received. */
    const copied = (): string => {
      const place = join(zone.directoryOf('one'), 'pod-logs', 'copies');
      const files = readdirSync(place, { recursive: true, encoding: 'utf8' });
      const growing = files.filter((name) => /\/growing\/.*_main_0\./.test(name));
      return growing.map((name) => readFileSync(join(place, name), 'utf8')).join('');
    };
    await eventually(
      () => Promise.resolve(copied()),
      (text) => text.includes('count 20.'),
    );
    await zone.kill('two');
    const search = ['logs', 'counting', '--grep', 'count'];
    const lost = await eventually(
      () => zone.skein('one', search),
      ({ out }) => out.includes('count 20.'),
    );
    assert.match(lost.err, /two did not respond/);
    assert.match(lost.err, /Logs of two until 20\S+Z come from the replica on one\./);
    await zone.start('two', ['--network=wan']);
    const back = await eventually(
      () => zone.skein('one', search),
      ({ code, err }) => code === 0 && err === '',
    );
    const counts = back.out.trim().split('\n');
    assert.deepEqual(
      counts,
      counts.map((_, i) => `count ${i + 1}.`),
    );
  });

  it('are told with the Events of that time, also those that the cluster lets go', async () => {
    const events = JSON.parse(await skein(['get', 'events', '-o', 'json'])) as {
      readonly items: readonly { readonly metadata: { readonly name: string } }[];
    };
    const names = events.items.map(({ metadata }) => metadata.name);
    await skein(['delete', 'events', '--ignore-not-found', ...names]);
    await until(['events', '--since', '2h'], (out) => /Normal +Started +Pod\/web-/.test(out));
  });
});
