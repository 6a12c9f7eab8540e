// What a stolen copy of a data directory gives access to: a voter's, and a non-voting node's.

import assert from 'node:assert/strict';
import { cpSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { createSecretKeyring } from '../../actors/zone/pki/secret-key-distribution.ts';
import { nodeDisk, surveyLog, type Store } from '../../consensus/index.ts';
import { loadIdentity } from '../../mesh/index.ts';
import { createSystemClock, createSystemRandom } from '../../runtime/index.ts';
import { skein, temporaryDirectory } from './cluster.ts';
import { createSmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';
import { createRingLogger } from '../runtime/simulator/ring-logger.ts';

const SECRET = 'the-combination-is-1-2-3-4-5';

/** All files below the directory, except those of pods: data that a pod reads is on its node's disk. */
function filesIn(directory: string): readonly string[] {
  return readdirSync(directory).flatMap((name) => {
    const path = join(directory, name);
    if (name === 'pods') return [];
    return statSync(path).isDirectory() ? filesIn(path) : [path];
  });
}

/** The Secret encryption keys that can be extracted from a copied directory. */
async function keysIn(copy: string): Promise<readonly string[]> {
  const { view } = await surveyLog(nodeDisk(), join(copy, 'log'));
  const identity = await loadIdentity(join(copy, 'identity.json'));
  const clock = createSystemClock();
  const keeping = createSecretKeyring({
    store: { view } as Partial<Store> as Store,
    self: identity.peer,
    sealingKey: identity.sealing,
    clock,
    random: createSystemRandom(),
    log: createRingLogger(clock, 10),
  });
  return keeping.all().map(({ id }) => id);
}

describe('a copied data directory', function () {
  this.timeout(600_000);
  const zone = createSmallZone();
  const { path, remove } = temporaryDirectory();
  after(async () => {
    await zone.end();
    remove();
  });

  it('shows no Secret in clear, and only a voter’s opens them', async () => {
    await zone.start('ada');
    const { out } = await zone.skein('ada', ['token', 'create', '--uses=10']);
    for (const name of ['bob', 'cyd', 'dan']) await zone.start(name, [], out.trim());
    await eventually(
      async () => (await zone.status('ada')).voters.length,
      (voters) => voters === 3,
    );
    const manifest = `{apiVersion: v1, kind: Secret, metadata: {name: door}, stringData: {code: ${SECRET}}}`;
    const applied = await zone.skein('ada', ['apply', '-f', '-'], manifest);
    assert.equal(applied.code, 0, applied.err);
    const { voters } = await zone.status('ada');
    const node = ['bob', 'cyd', 'dan'].find((name) => !voters.includes(name))!;
    const atNode = ['get', 'secret', 'door', '-o', 'jsonpath={.data.code}', '--peer', node];
    const read = await zone.skein('ada', atNode);
    const encoded = Buffer.from(SECRET).toString('base64');
    assert.equal(read.out.trim(), encoded, 'every peer can read it while it is a member');
    // After a restart it asks for the keys again.
    await zone.stop(node);
    await zone.start(node);
    await eventually(
      () => zone.skein('ada', atNode),
      ({ out: again }) => again.trim() === encoded,
    );

    await zone.stop(node);
    for (const name of ['ada', node]) {
      const copy = join(path, name);
      // A thief ignores locks. The running peer may rename a temporary file while it is copied.
      const filter = (file: string): boolean => !/^lock\.|\.[\da-f]{8}$/.test(basename(file));
      cpSync(zone.directoryOf(name), copy, { recursive: true, filter });
      for (const file of filesIn(copy)) {
        const bytes = readFileSync(file);
        for (const text of [SECRET, encoded]) assert.ok(!bytes.includes(text), file);
      }
    }
    assert.equal((await keysIn(join(path, 'ada'))).length > 0, true, 'a voter keeps the keys');
    assert.deepEqual(await keysIn(join(path, node)), []);
    const survey = (name: string) =>
      skein(['recover', '--dry-run', `--data=${join(path, name)}`]).then(({ out: text }) => text);
    assert.match(await survey('ada'), /^Secrets: +can be decrypted here$/m);
    assert.match(
      await survey(node),
      /^Secrets: +cannot be decrypted here .* recover on one of those/m,
    );

    // The other credentials in the node's copy stop working when its membership ends.
    const stolen = ['get', 'pods', '--kubeconfig', join(path, node, 'kubeconfig'), '--peer'];
    assert.equal((await skein([...stolen, zone.apiOf('ada')])).code, 0);
    await eventually(
      () => zone.skein('ada', ['peers', 'remove', node]),
      ({ code }) => code === 0,
    );
    assert.match((await skein([...stolen, zone.apiOf('ada')])).err, /nauthorized/);
  });
});
