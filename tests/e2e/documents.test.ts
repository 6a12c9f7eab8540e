// Checks that the commands in README.md work, and that every manifest in the documentation can be applied.

import assert from 'node:assert/strict';
import { clientsOrSkip } from '../clients/clients.ts';
import { commandLines, commandOf, manifests, type CommandLine } from '../documented.ts';
import { EXAMPLE, PODS_PATH, run, skein, startCluster, threeReady, untilPods } from './cluster.ts';
import type { Cluster, PeerName, Ran } from './cluster.ts';
import { insist } from './small-zone.ts';
import { eventually } from '../until.ts';

/** Commands that remove a peer, or whose output depends on the machine, have their own tests. */
const OF_THEIR_OWN = ['leave', 'peers remove', 'doctor', 'deploy'];

/** Expects the command to succeed, and names the document if it does not. */
const works = (at: string, command: () => Promise<Ran>): Promise<Ran> =>
  insist(command).catch((error: unknown) => assert.fail(`${at}\n${String(error)}`));

describe('the documents', function () {
  // Each command and each manifest starts a process.
  this.timeout(15 * 60_000);
  let cluster: Cluster;

  const ask = (name: PeerName, words: readonly string[], input?: string): Promise<Ran> =>
    insist(() => cluster.skein(name, words, input));

  before(async () => {
    cluster = await startCluster();
    await ask('peer-1', ['apply', '-f', EXAMPLE]);
    await untilPods(cluster.at('peer-1'), threeReady());
  });
  after(() => cluster.end());

  /** Fills in the placeholders, which are written in capitals. */
  async function filled({ words }: CommandLine): Promise<readonly string[]> {
    const pods = await untilPods(cluster.at('peer-1'), (all) => all.length > 0);
    const meant = new Map([['POD', pods[0]!.metadata!.name!]]);
    return words.slice(1).map((word) => meant.get(word) ?? word);
  }

  it('have commands in README.md that work while the example runs', async () => {
    const lines = commandLines('README.md').filter((line) => {
      const [program] = line.words;
      if (program !== 'skein') return false;
      const { asksPeer, name } = commandOf(line);
      return asksPeer && !OF_THEIR_OWN.includes(name);
    });
    assert.ok(lines.length > 0);
    for (const line of lines) {
      const words = await filled(line);
      await works(line.at, () => skein(words, { SKEIN_KUBECONFIG: cluster.flock.kubeconfig }));
    }
  });

  it('have lines for kubectl in README.md that work as well', async function () {
    const { kubectl } = await clientsOrSkip(this, '1.36');
    const lines = commandLines('README.md').filter(({ words: [program] }) => program === 'kubectl');
    for (const { at, words } of lines) {
      const meant = words.map((word, index) =>
        words[index - 1] === '--kubeconfig' ? cluster.flock.kubeconfig : word,
      );
      await works(at, () => run(kubectl, meant.slice(1), { HOME: cluster.directory }));
    }
  });

  it('have manifests that are taken', async () => {
    const all = manifests();
    assert.ok(all.length >= 2);
    for (const { at, text } of all) {
      await works(at, () => cluster.skein('peer-2', ['apply', '-f', '-'], text));
    }
  });

  it('have a Job that ends well, and a CronJob', async () => {
    for (const name of ['job', 'cron-job']) {
      await ask('peer-1', ['apply', '-f', `examples/${name}.yaml`]);
    }
    await ask('peer-1', ['wait', 'job/primes', '--for', 'condition=Complete']);
  });

  it('have a class for pods that are processes, which then run', async () => {
    await ask('peer-3', ['get', 'runtimeclass', 'process', '-o', 'name']);
    const pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'chosen' },
      spec: {
        runtimeClassName: 'process',
        terminationGracePeriodSeconds: 0,
        containers: [{ name: 'main', image: 'none', command: ['sleep', '600'] }],
      },
    };
    await ask('peer-3', ['apply', '-f', '-'], JSON.stringify(pod));
    const path = `${PODS_PATH}/chosen`;
    const inspect = () =>
      cluster.at('peer-3').json<{ readonly status?: { readonly phase?: string } }>({ path });
    await eventually(inspect, ({ status }) => status?.phase === 'Running');
  });
});
