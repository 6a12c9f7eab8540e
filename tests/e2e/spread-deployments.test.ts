// A Deployment across two zones of real peers: replicas go to the cheaper zone, clients wait for all replicas, and a
// zone is evacuated.

import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { clientsOrSkip, type Clients } from '../clients/clients.ts';
import { run, temporaryDirectory, type Ran } from './cluster.ts';
import { createSmallZone, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

const DEPLOYMENT = `apiVersion: apps/v1
kind: Deployment
metadata: { name: web }
spec:
  replicas: {{ .Values.replicas }}
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{ name: main, image: none, command: [sleep, '1000'], resources: { requests: { cpu: 10m } } }]
`;

describe('a Deployment over two zones', function () {
  let peers: SmallZone;
  let home: ReturnType<typeof temporaryDirectory>;
  let programs: Clients;

  before(async function () {
    programs = await clientsOrSkip(this, '1.36');
    home = temporaryDirectory();
    const chart = join(home.path, 'chart', 'templates');
    mkdirSync(chart, { recursive: true });
    writeFileSync(join(chart, '..', 'Chart.yaml'), 'apiVersion: v2\nname: chart\nversion: 0.1.0\n');
    writeFileSync(join(chart, '..', 'values.yaml'), 'replicas: 4\n');
    writeFileSync(join(chart, 'web.yaml'), DEPLOYMENT);
    peers = createSmallZone();
    await peers.start('ada', ['--zone=paris', '--price=0.4']);
    const { out } = await peers.skein('ada', ['token', 'create', '--new-zone', 'office']);
    await peers.start('bob', ['--price=0.1'], out.trim());
    for (const name of ['ada', 'bob']) {
      const printed = await skein(name, 'kubeconfig');
      writeFileSync(join(home.path, name), printed, { mode: 0o600 });
    }
  });
  after(async () => {
    await peers?.end();
    home?.remove();
  });

  const told = ({ out, err, code }: Ran): string => {
    assert.equal(code, 0, err);
    return out;
  };
  const skein = async (at: string, ...words: readonly string[]): Promise<string> =>
    told(await peers.skein(at, words));
  const ask = async (program: string, at: string, ...words: readonly string[]): Promise<string> => {
    const env = { KUBECONFIG: join(home.path, at), HOME: home.path };
    return told(await run(program, [...words, '--namespace', 'shop'], env));
  };
  const copies = async (): Promise<string> => {
    const why = await skein('ada', 'why', '-n', 'shop', 'deployment/web');
    return [...why.matchAll(/^(office|paris) +(\d+) +(\d+) /gm)]
      .map(([, zone, wanted, ready]) => `${zone} ${ready}/${wanted}`)
      .join(', ');
  };

  it('is ready for helm and kubectl at either when it is ready in both', async () => {
    await skein('ada', 'spread', 'shop');
    const chart = join(home.path, 'chart');
    const waiting = ['--timeout', '60s', '--wait'];
    assert.match(await ask(programs.helm!, 'ada', 'install', 'web', chart, ...waiting), /deployed/);
    // One replica runs in the more expensive zone, so that a second zone has one.
    assert.equal(await copies(), 'office 3/3, paris 1/1');
    for (const at of ['ada', 'bob']) {
      const done = await ask(programs.kubectl, at, 'rollout', 'status', 'deployment/web');
      assert.match(done, /successfully rolled out/);
    }
    const upgrade = ['upgrade', 'web', chart, '--set', 'replicas=6', '--timeout', '60s'];
    assert.match(await ask(programs.helm!, 'ada', ...upgrade, '--wait=legacy'), /REVISION: 2/);
    assert.equal(await copies(), 'office 5/5, paris 1/1');
  });

  it('leaves a zone that is emptied, and comes back', async () => {
    assert.match(await skein('ada', 'evacuate', 'office', '--plan'), /shop\/web +5 +paris 5 +\+/);
    await skein('ada', 'evacuate', 'office');
    await eventually(copies, (now) => now === 'office 0/0, paris 6/6');
    await skein('ada', 'zones', 'open', 'office');
    await eventually(copies, (now) => now === 'office 5/5, paris 1/1');
  });
});
