// Planned work on machines that are not full peers of this release: light peers, and a peer of 0.5.0.

import assert from 'node:assert/strict';
import { currentArchive, releasedArchive } from '../e2e/released-build.ts';
import { fullPeerSettings } from '../e2e/small-zone.ts';
import { eventually } from '../until.ts';
import { prepareLaptop, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { hostOf, projectFiles } from './planned-work/order-app.ts';
import { startOrders } from './planned-work/order-client.ts';
import { useSite } from './site-fixture.ts';
import { addressOf, type Site } from './site.ts';

const moreFiles = async (): Promise<readonly string[]> => [await releasedArchive('0.5.0')];

/** The first machine gets this archive. The others get this checkout's, and are light peers with `hasLightPeers`. */
async function install(site: Site, archive: string, hasLightPeers: boolean): Promise<void> {
  const [first, ...others] = [...site.addresses.keys()].map((name) => site.machine(name));
  const script = (path: string): string =>
    `tar -xzf ${path.split('/').at(-1)} --strip-components=1; ./skein install`;
  const [, joining] = /^ +\.\/skein install (.+)$/m.exec(await first!.run(script(archive)))!;
  if (hasLightPeers) await first!.run(`echo '${fullPeerSettings(1)}' | skein create -f -`);
  for (const machine of others) await machine.run(`${script(await currentArchive())} ${joining}`);
  await prepareLaptop(site);
  const [link] = /^https:\S+$/m.exec(await first!.run('skein user invite dev --role admin'))!;
  await runOnLaptop(site, `skein login '${link}'`);
}

/** Deploys the application with SQLite to m2, and returns the output. */
function deployNotes(site: Site, version: number): Promise<string> {
  const web = {
    environment: { FILE: '/data/orders.db', VERSION: version },
    volumes: ['data:/data'],
    deploy: { placement: { constraints: ['node.hostname == m2'] } },
  };
  writeOnLaptop(site, projectFiles('notes', web, { volumes: { data: {} } }));
  return runOnLaptop(site, 'cd notes; skein deploy');
}

/** Restarts and deploys it under orders to these machines, none of which may fail. Returns the outputs. */
async function replaceUnderOrders(site: Site, machines: readonly string[]): Promise<string[]> {
  await deployNotes(site, 0);
  for (const index of [...site.addresses.keys()].keys())
    await eventually(
      () =>
        site.onLaptop(`curl -fsSk --connect-to ::${addressOf(index)}: https://${hostOf('notes')}`),
      ({ code }) => code === 0,
    );
  const client = await startOrders(site, hostOf('notes'), machines);
  try {
    const outputs = [
      await runOnLaptop(site, 'cd notes; skein compose restart web'),
      await deployNotes(site, 1),
    ];
    const orders = await client.take();
    const slowestMs = Math.max(...orders.map(({ sentMs, endMs }) => endMs - sentMs));
    process.stdout.write(
      `${outputs[0]}      ${orders.length} orders, the slowest in ${slowestMs} ms\n`,
    );
    assert.deepEqual(
      orders.filter(({ status }) => status !== 200),
      [],
      outputs.join(''),
    );
    return outputs;
  } finally {
    await client.stop();
  }
}

describe('planned work with light peers', function () {
  const site = useSite(this, ['m1', 'm2', 'm3']);
  before(async () => install(site(), await currentArchive(), true));

  it('fails no request at any machine, when the pod is on a light peer', async () => {
    assert.match(await runOnLaptop(site(), 'skein peers'), /m2.*light[^]*m3.*light/);
    for (const output of await replaceUnderOrders(site(), ['m1', 'm2', 'm3']))
      assert.match(output, /requests waited up to [\d.]+ s, and none failed\./);
  });
});

describe('planned work beside a peer of 0.5.0', function () {
  const site = useSite(this, ['m1', 'm2'], { moreFiles });
  before(async () => install(site(), await releasedArchive('0.5.0'), false));

  it('fails no request at the machine of this release', async () => {
    await replaceUnderOrders(site(), ['m2']);
  });
});
