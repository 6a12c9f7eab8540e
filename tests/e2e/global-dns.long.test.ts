// Global DNS on installed machines, with the release's executable under systemd: the loss of a zone as a resolver sees
// it, a flood of queries, and the loss of a quorum.

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { startResolver } from '../acceptance/resolver.ts';
import { useSite } from '../acceptance/site-fixture.ts';
import { addressOf, type Site } from '../acceptance/site.ts';
import { eventually, until } from '../until.ts';
import { checkSpeedTarget } from '../speed-target.ts';

const DOMAIN = 'apps.example.org';
const HOST = `www.${DOMAIN}`;
const NAMES = ['m1', 'm2', 'm3'];
const ADDRESSES = NAMES.map((_, index) => addressOf(index));
const FAILOVER_TARGET_MS = 40_000;
const FLOOD_SECONDS = 20;

/** Installs all machines and a site under the domain. `tokenFlags` decides whether a machine founds a zone. */
async function install(
  site: Site,
  tokenFlags: (name: string) => string,
  namespace: string,
): Promise<void> {
  const { run } = site.machine('m1');
  for (const [index, name] of NAMES.entries()) {
    const token =
      index === 0 ? '' : await run(`skein token create ${tokenFlags(name)} 2>/dev/null`);
    const joining = index === 0 ? '' : `${addressOf(0)} --token ${token.trim()}`;
    await site
      .machine(name)
      .run(
        `tar -xzf skein-*.tar.gz --strip-components=1; ./skein install ${joining} --public-ip ${addressOf(index)}`,
      );
  }
  await run(`${namespace}
    skein create deployment web -n shop --image nginx --replicas 3
    skein expose deployment web -n shop --port 80
    skein create ingress web -n shop --rule '${HOST}/*=web:80'
    skein dns add ${DOMAIN} --server m1 --server m2 --server m3`);
}

async function untilAnswered(
  site: Site,
  server: string,
  addresses: readonly string[],
): Promise<void> {
  await eventually(
    () => site.onLaptop(`dig +short +tries=1 +time=1 @${server} ${HOST} | sort | xargs`),
    ({ output }) => output.trim() === addresses.join(' '),
  );
}

const print = (line: string): boolean => process.stdout.write(`      ${line}\n`);

describe('global DNS in three zones', function () {
  const site = useSite(this, NAMES);

  it('gives a resolver only live addresses after a zone’s loss, and the zone again after its return', async () => {
    await install(site(), (name) => `--new-zone ${name}`, 'skein spread shop');
    for (const server of ADDRESSES) await untilAnswered(site(), server, ADDRESSES);
    const { resolve, onClient } = await startResolver(site(), DOMAIN, ADDRESSES);
    const untilResolves = (addresses: readonly string[]): Promise<void> =>
      until(
        `${HOST} resolves to ${addresses.join()}`,
        async () => (await resolve(HOST)).join() === addresses.join(),
        200,
      );
    await untilResolves(ADDRESSES);
    await eventually(
      () => onClient(`curl -fsS -m 2 http://${HOST}/`),
      ({ code }) => code === 0,
    );
    // In the worst case, the resolver's cache is filled just before the address is withdrawn, 6 s after the loss.
    await eventually(
      () => onClient(`dig +noall +answer ${HOST}`),
      ({ output }) => /\s4\s+IN/.test(output),
    );
    const lostMs = performance.now();
    await site().machine('m1').powerOff();
    await untilResolves(ADDRESSES.slice(1));
    const tookMs = Math.round(performance.now() - lostMs);
    print(`only live addresses after ${tookMs} ms`);
    checkSpeedTarget('the resolver gave a lost address', tookMs, FAILOVER_TARGET_MS);
    await site().machine('m1').boot();
    for (const server of ADDRESSES) await untilAnswered(site(), server, ADDRESSES);
  });
});

describe('global DNS in one zone', function () {
  const site = useSite(this, NAMES);
  const statusLine = (label: string): Promise<string> =>
    site().machine('m1').run(`skein status | grep '^${label}:'`);

  before(async () => {
    await install(site(), () => '--admin', 'skein create namespace shop');
    for (const server of ADDRESSES) await untilAnswered(site(), server, ADDRESSES);
    await eventually(
      () => statusLine('Voters'),
      (line) => NAMES.every((name) => line.includes(name)),
    );
  });

  it('limits its responses to a flood, during which the leader stays and accepts writes', async () => {
    const termOf = async (): Promise<string> => /term \d+/.exec(await statusLine('Revision'))![0];
    const [term, leader] = [await termOf(), await statusLine('Leader')];
    const server = ADDRESSES[NAMES.findIndex((name) => leader.includes(name))]!;
    let isFlooding = true;
    const flood = site()
      .onLaptop(
        `echo '${HOST} A' > queries; dnsperf -s ${server} -d queries -l ${FLOOD_SECONDS} -q 20000 -t 0.2 | grep '^ *Queries'`,
      )
      .finally(() => (isFlooding = false));
    let writes = 0;
    await until('the flood ends', async () => {
      await site().machine('m2').run(`skein create configmap during-${writes++}`);
      return !isFlooding;
    });
    const sent = Number(/sent: +(\d+)/.exec((await flood).output)?.[1]);
    const answered = Number(/completed: +(\d+)/.exec((await flood).output)?.[1]);
    print(`${sent} queries in ${FLOOD_SECONDS} s, ${answered} responses, ${writes} writes`);
    assert.ok(sent > 5_000 * FLOOD_SECONDS && answered < sent * 0.6, (await flood).output);
    assert.equal(await termOf(), term);
    await untilAnswered(site(), server, ADDRESSES);
  });

  it('writes nothing to the Raft log while it is idle', async () => {
    await eventually(async () => {
      const before = await statusLine('Revision');
      await delay(10_000);
      return before === (await statusLine('Revision'));
    }, Boolean);
  });

  it('withdraws lost machines without a quorum, and answers again after a restart without one', async () => {
    await Promise.all(['m2', 'm3'].map((name) => site().machine(name).powerOff()));
    await untilAnswered(site(), addressOf(0), [addressOf(0)]);
    await site().machine('m1').run('systemctl restart skein');
    await untilAnswered(site(), addressOf(0), [addressOf(0)]);
    const { output } = await site().onLaptop(`dig @${addressOf(0)} missing.${DOMAIN}`);
    assert.match(output, /SERVFAIL/);
  });
});
