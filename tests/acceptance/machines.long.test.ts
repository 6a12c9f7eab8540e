// Five machines that are only ever touched from the laptop: added, upgraded, rebooted and removed, under request load.

import assert from 'node:assert/strict';
import { currentArchive, releasedArchive } from '../e2e/released-build.ts';
import { PROGRAM } from '../program.ts';
import { eventually } from '../until.ts';
import { writeChangedRelease } from './changed-releases.ts';
import { equipWithSkein } from './first-tutorial.ts';
import { useSite } from './site-fixture.ts';
import { addressOf, SITE_NAME, type Site } from './site.ts';

const MACHINES = ['m1', 'm2', 'm3', 'm4', 'm5'];

function laptopOf(site: () => Site) {
  const attempt = async (
    script: string,
  ): Promise<{ readonly code: number | null; readonly output: string }> => {
    const result = await site().onLaptop(script);
    if (process.env['SKEIN_TRANSCRIPT'] === '1')
      process.stdout.write(`laptop$ ${script}\n${result.output}`);
    return result;
  };
  const expecting =
    (wanted: (code: number | null) => boolean) =>
    async (script: string): Promise<string> => {
      const { code, output } = await attempt(script);
      assert.ok(wanted(code), `exit code ${code} of ${script}\n${output}`);
      return output;
    };
  return { run: expecting((code) => code === 0), refused: expecting((code) => code !== 0) };
}

/** As a load balancer does, a visitor takes the next machine if one accepts no connection. */
const VISITORS = `: > visiting; : > visits; while [ -e visiting ]; do
  for address in ${MACHINES.map((_, at) => addressOf(at)).join(' ')}; do
    code=0; status=$(curl -s -m 20 --connect-timeout 1 -o /dev/null -w '%{http_code} %{num_connects}' -H 'Host: ${SITE_NAME}' "http://$address/") || code=$?
    [ "$status" = '000 0' ] || echo "$status $code $address" >> visits
  done; sleep 0.3; done`;

const STORED_APPLICATION = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'store' },
      spec: {
        selector: { matchLabels: { app: 'store' } },
        template: {
          metadata: { labels: { app: 'store' } },
          spec: {
            containers: [
              {
                name: 'main',
                image: 'nginx',
                volumeMounts: [{ name: 'data', mountPath: '/data' }],
              },
            ],
            volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }],
          },
        },
      },
    },
  ],
};

describe('machines that are operated from the laptop', function () {
  const site = useSite(this, MACHINES, { hasSsh: true, hasWireGuard: true });
  const { run, refused } = laptopOf(site);
  const hashes = (): Promise<readonly string[]> =>
    Promise.all(MACHINES.map((name) => site().machine(name).run('sha256sum /usr/local/bin/skein')));
  const containers = (): Promise<string> =>
    site()
      .onLaptop("skein get pods -o 'jsonpath={.items[*].status.containerStatuses[*].containerID}'")
      .then(({ output }) => output);
  /** Ends the command once the cluster has taken over. */
  const startUpgrade = (words: string): Promise<string> =>
    run(`rm -f progress; mkfifo progress
      skein upgrade apply ${words} 2> progress & grep -m 1 'The upgrade continues' progress; kill $!`);
  /** Fails unless every request that a machine accepted meanwhile succeeded. */
  const underLoad = async (work: () => Promise<unknown>): Promise<void> => {
    const visitors = site().onLaptop(VISITORS);
    try {
      await work();
    } finally {
      await site().onLaptop('rm visiting');
      await visitors;
    }
    const visits = (await site().onLaptop('cat visits')).output.trim().split('\n');
    process.stdout.write(`      ${visits.length} requests\n`);
    assert.ok(visits.length > 20);
    assert.deepEqual(
      visits.filter((line) => !line.startsWith('200 ')),
      [],
    );
  };

  before(async () => {
    await equipWithSkein(site());
    await site().machine('m2').run("useradd -m -p '*' admin");
    await site().machine('m3').run("useradd -m -p '*' guest");
  });

  it('changes nothing if one machine cannot be used', async () => {
    const output = await refused('skein machines add root@m1 guest@m3');
    assert.match(
      output,
      /Nothing was changed\.\nguest@m3: The user is not root, and sudo does not work/,
    );
    assert.match(
      await refused('skein machines add root@m1 m1 -- --label a=b'),
      /are both called m1/,
    );
    await site().machine('m1').run('test ! -e /usr/local/bin/skein');
  });

  it('creates a cluster, and finishes on the second run what has failed', async () => {
    await site()
      .machine('m3')
      .run(
        "nft 'add table inet closed; add chain inet closed out { type filter hook output priority 0; }; add rule inet closed out tcp dport 7460 reject'",
      );
    const command = 'skein machines add root@m1 admin@m2 root@m3';
    assert.match(
      await refused(command),
      /Nothing was changed\.\nm1, m2: It is not reached at TCP 7460 from m3/,
    );
    const first = await refused(`${command} --skip-port-check`);
    assert.match(first, /root@m3: failed: It reaches no peer at 192\.0\.2\.11:7460/);
    assert.match(first, /Signed in as root@/);
    await site().machine('m3').run('nft delete table inet closed');
    const second = await run(command);
    assert.match(
      second,
      /admin@m2: is the peer m2 already[^]*The zone has the machines m1, m2, m3\./,
    );
    assert.doesNotMatch(first + second, /--token|invite=/);
  });

  it('adds machines to the current cluster with the npm package, and with flags for their service', async () => {
    await run(
      `${process.execPath} ${PROGRAM} machines add root@m4 root@m5 --archive ${await currentArchive()} -- --label disk=ssd`,
    );
    assert.equal(await run('skein get nodes -l disk=ssd -o name'), 'node/m4\nnode/m5\n');
    await run(`skein create deployment web --image nginx --replicas 3 --port 80
      skein create deployment single --image nginx --port 80
      skein expose deployment web; skein create ingress web --rule '${SITE_NAME}/*=web:80'
      echo '{"apiVersion":"policy/v1","kind":"PodDisruptionBudget","metadata":{"name":"web"},"spec":{"maxUnavailable":1,"selector":{"matchLabels":{"app":"web"}}}}' | skein apply -f -
      skein rollout status deploy/web; skein rollout status deploy/single`);
    await eventually(
      () => site().onLaptop('skein doctor'),
      ({ output }) => !output.includes('tunnelled'),
    );
    for (const at of MACHINES.keys())
      await eventually(
        () => site().onLaptop(`curl -fs -H 'Host: ${SITE_NAME}' http://${addressOf(at)}/`),
        ({ code }) => code === 0,
      );
  });

  for (const name of ['crashing', 'hanging'] as const) {
    it(`rolls a ${name} release back at the first machine, and stops`, async () => {
      await writeChangedRelease(site().laptopHome, name);
      const before = [await hashes(), await containers()];
      await underLoad(async () => {
        const output = await refused(`skein upgrade apply ${name}.tar.gz`);
        assert.match(output, /has stopped\. m\d: the release was rolled back, because/);
        assert.equal(output.match(/^m\d: installing$/gm)?.length, 1, output);
      });
      assert.deepEqual([await hashes(), await containers()], before);
    });
  }

  it('upgrades all peers without a failed request or a restarted container', async () => {
    await writeChangedRelease(site().laptopHome, 'sound');
    const [[old], before] = [await hashes(), await containers()];
    await underLoad(() => run('skein upgrade apply sound.tar.gz'));
    const now = new Set(await hashes());
    assert.ok(now.size === 1 && !now.has(old!));
    assert.equal(await containers(), before);
    for (const name of MACHINES)
      assert.equal(await site().machine(name).run('ls /usr/local/bin'), 'skein\n');
  });

  it('reboots all machines without a failed request', async () => {
    await underLoad(async () =>
      assert.equal(
        (await run('skein machines reboot --all --yes')).match(/^m\d rebooted$/gm)?.length,
        5,
      ),
    );
    assert.doesNotMatch(
      await run("skein get nodes -o 'jsonpath={.items[*].spec}'"),
      /reboot-pending|unschedulable/,
    );
  });

  it('continues without the laptop, catches up a machine that was off, and leaves out one that forbids it', async () => {
    await writeChangedRelease(site().laptopHome, 'later');
    const before = await hashes();
    await site().machine('m4').run('skein install --no-remote-maintenance');
    assert.match(
      await refused('skein machines reboot m4 --yes'),
      /it has the flag --no-remote-maintenance/,
    );
    await site().machine('m5').shutDown();
    await startUpgrade('later.tar.gz');
    const awaitText = (text: RegExp): Promise<unknown> =>
      eventually(
        () => site().onLaptop('skein upgrade'),
        ({ output }) => text.test(output) && !output.includes('is running'),
        900_000,
      );
    await awaitText(/upgraded on their return: m5\.\nm4 was left out, because it has the flag/);
    await site().machine('m5').boot();
    await awaitText(/Nothing to do\.\nm4 was left out/);
    assert.deepEqual(
      (await hashes()).map((hash, at) => hash === before[at]),
      [false, false, false, true, false],
    );
  });

  it('lets only administrators operate machines', async () => {
    await run('skein login $(skein user invite anna --role view | grep ^https) --kubeconfig anna');
    for (const command of [
      'machines add root@m1',
      'machines remove root@m1 --yes',
      'machines reboot m1 --yes',
      `upgrade apply ${await currentArchive()}`,
    ])
      assert.match(
        await refused(`skein ${command} --kubeconfig anna`),
        /Only a cluster administrator/,
      );
    assert.doesNotMatch(await run('skein token list'), /usable/);
  });

  it('removes a machine after it has asked, and moves its volume', async () => {
    await run(`for m in m1 m2 m3 m4; do skein cordon $m; done; echo '${JSON.stringify(STORED_APPLICATION)}' | skein apply -f -
      skein rollout status deploy/store; for m in m1 m2 m3 m4; do skein uncordon $m; done
      skein exec deploy/store -- sh -c 'echo kept > /data/file'`);
    assert.match(await refused('skein machines remove root@m5'), /add --yes/);
    await run('skein machines remove root@m5 --yes');
    await site().machine('m5').run('test ! -e /usr/local/bin/skein && test ! -e /var/lib/skein');
    assert.match(await run('skein machines remove root@m5 --yes'), /has no Skein service/);
    await run('skein rollout status deploy/store');
    assert.equal(await run('skein exec deploy/store -- cat /data/file'), 'kept\n');
    assert.equal(await run('skein get pvc -o name'), 'persistentvolumeclaim/data\n');
  });

  it('adds a zone', async () => {
    await run('skein machines add --zone london root@m5');
    assert.match(await run('skein zones'), /^london +open/m);
  });

  it('upgrades all zones in turn, also without the laptop', async () => {
    await writeChangedRelease(site().laptopHome, 'last');
    await run('skein machines remove root@m4 --yes');
    await startUpgrade('last.tar.gz --zone all');
    assert.match(
      await run('skein upgrade --zone london'),
      /has not begun, because zone default goes first/,
    );
    const hashOn = (name: string): Promise<string> =>
      site().machine(name).run('sha256sum /usr/local/bin/skein');
    const [last] = (await run('tar -xzOf last.tar.gz | sha256sum')).split(' ');
    await eventually(
      () => hashOn('m5'),
      (hash) => hash.startsWith(last!),
      900_000,
    );
    for (const name of MACHINES.slice(0, 3)) assert.ok((await hashOn(name)).startsWith(last!));
  });
});

/** Installs a release by hand, and signs this checkout's `skein` in on the laptop. */
async function installRelease(
  site: Site,
  names: readonly string[],
  version: string,
): Promise<void> {
  await equipWithSkein(site);
  const install = (name: string, flags: string): Promise<string> =>
    site
      .machine(name)
      .run(`tar -xzf skein-${version}-*.tar.gz --strip-components=1; ./skein install ${flags}`);
  const [, join] = /\.\/skein install (.*)/.exec(await install('m1', ''))!;
  for (const name of names.slice(1)) await install(name, join!);
  const [link] = /^https:\S+$/m.exec(
    await site.machine('m1').run('skein user invite anna --role admin'),
  )!;
  await laptopOf(() => site).run(`skein login '${link}'`);
}

describe('machines of release 0.5.0', function () {
  const names = MACHINES.slice(0, 4);
  const site = useSite(this, names, {
    hasSsh: true,
    moreFiles: async () => [await releasedArchive('0.5.0')],
  });
  const { run, refused } = laptopOf(site);
  const nodeOf = (app: string): Promise<string> =>
    run(`skein get pods -l app=${app} -o 'jsonpath={.items[0].spec.nodeName}'`);
  const expectNoMarks = async (): Promise<void> =>
    assert.doesNotMatch(await run('skein get nodes -o json'), /reboot-pending|unschedulable/);
  const expectData = async (): Promise<void> => {
    await run('skein rollout status deploy/store');
    assert.equal(await run('skein exec deploy/store -- cat /data/file'), 'kept\n');
  };

  before(async () => {
    await installRelease(site(), names, '0.5.0');
    await run(`echo '${JSON.stringify(STORED_APPLICATION)}' | skein apply -f -
      skein create deployment web --image nginx
      skein rollout status deploy/store; skein rollout status deploy/web
      skein exec deploy/store -- sh -c 'echo kept > /data/file'`);
  });

  it('are drained, and a replacement starts first', async () => {
    const node = await nodeOf('web');
    await run(`skein drain ${node}`);
    assert.match(await run('skein get deploy web'), /^web +1\/1 /m);
    assert.notEqual(await nodeOf('web'), node);
    await run(`skein uncordon ${node}`);
    await expectData();
  });

  it('are rebooted, also after a killed attempt', async () => {
    await run(
      `mkfifo progress; skein machines reboot --all --yes 2> progress & grep -m 1 rebooting progress; kill -KILL $!`,
    );
    assert.equal(
      (await run('skein machines reboot --all --yes')).match(/^m\d rebooted$/gm)?.length,
      4,
    );
    await expectNoMarks();
    await expectData();
  });

  it('are removed with their volume', async () => {
    await run(`skein machines remove root@${await nodeOf('store')} --yes`);
    await expectNoMarks();
    await expectData();
  });

  it('are given up as the message says, if they were reinstalled', async () => {
    const used = await nodeOf('store');
    const nodes = (await run("skein get nodes -o 'jsonpath={.items[*].metadata.name}'")).split(' ');
    const name = nodes.find((node) => node !== used)!;
    await site().machine(name).reinstall();
    const { output } = await eventually(
      () => site().onLaptop(`skein machines remove root@${name} --yes`),
      ({ code }) => code !== 0,
    );
    await run(/skein peers remove \S+/.exec(output)![0]);
    assert.match(await refused(`skein get node ${name}`), /not found/);
  });
});

describe('machines of release 0.5.0 that are reached over SSH', function () {
  const names = MACHINES.slice(0, 3);
  const site = useSite(this, names, {
    hasSsh: true,
    moreFiles: async () => [await releasedArchive('0.5.0')],
  });
  const { run } = laptopOf(site);

  it('are upgraded', async () => {
    await installRelease(site(), names, '0.5.0');
    assert.match(
      await run(`skein upgrade apply --ssh 'root@{address}' ${await currentArchive()}`),
      /Next: skein upgrade finish/,
    );
    assert.match(await run('skein upgrade finish'), /format level 6/);
  });
});
