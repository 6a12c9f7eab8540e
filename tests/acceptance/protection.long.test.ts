// A shop with data gets the goal `zone` in zones of 3, 1 and 1 machines, and then meets each kind of loss.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { OUTAGE_LIMIT_MS } from './failover-tutorial.ts';
import { checkLoss, missingOrders, moveStatus, startCustomer } from './order-checks.ts';
import type { Customer, Order } from './order-checks.ts';
import { startResolver } from './resolver.ts';
import { useSite } from './site-fixture.ts';
import { ACME_DIRECTORY, addressOf } from './site.ts';
import type { Move } from '../../actors/index.ts';
import { checkSpeedTarget } from '../speed-target.ts';

/** The first machine of a zone has the zone's name. */
const MACHINES = ['paris', 'london', 'office', 'paris2', 'paris3'];
const ZONES = MACHINES.slice(0, 3);
/** A standby is replaced ten minutes after its machine was lost. */
const REBUILD_TIMEOUT_MS = 13 * 60_000;

const zoneOf = (machine: string): string => machine.replace(/\d$/, '');
const machinesOf = (zone: string): readonly string[] =>
  MACHINES.filter((one) => zoneOf(one) === zone);
const ip = (machine: string): string => addressOf(MACHINES.indexOf(machine));

describe('a protected shop in zones of 3, 1 and 1 machines', function () {
  const site = useSite(this, MACHINES);
  this.bail(true);
  let customer: Customer;
  const lost = new Set<string>();
  const run = (machine: string, script: string): Promise<string> =>
    site().machine(machine).run(script);
  const keptOrders = (): readonly Order[] => customer.orders().filter(({ id }) => !lost.has(id));

  async function install(machine: string, flags: string): Promise<void> {
    const release = 'tar -xzf skein-*-linux-*.tar.gz --strip-components=1';
    await run(machine, `${release}; ./skein install ${flags} --public-ip ${ip(machine)}`);
  }

  /** Waits until the goal is met, and returns where the data is. */
  async function untilProtected(
    asked: string,
    timeoutMs?: number,
  ): Promise<{ primary: string; standby: string }> {
    await eventually(
      () => site().machine(asked).tryRun('skein protect shop'),
      ({ code }) => code === 0,
      timeoutMs,
    );
    const { primary, standbys } = (await moveStatus(site(), asked))!;
    return { primary, standby: standbys[0]!.zone };
  }

  async function machineWithData(zone: string): Promise<string> {
    const volume = await run(
      zone,
      `skein get pvc data-db-0 -n shop -o jsonpath='{.spec.volumeName}'`,
    );
    return (
      await run(zone, `skein get pv ${volume.trim()} -o jsonpath='{.spec.nodeAffinity..values[0]}'`)
    ).trim();
  }

  const untilTakeover = (standby: string): Promise<Move['status'] | undefined> =>
    eventually(
      () => moveStatus(site(), standby),
      (status) => status?.primary === standby,
    );

  /** Orders succeed again by themselves, and each lost one lies in the reported interval. */
  async function checkTakeover(standby: string, offMs: number): Promise<void> {
    await untilTakeover(standby);
    const outageMs = (await customer.orderAfter(Date.now())).confirmedMs - offMs;
    const loss = await checkLoss(site(), standby, keptOrders(), offMs);
    for (const { id } of loss.orders) lost.add(id);
    process.stdout.write(
      `      outage ${outageMs} ms, lost ${loss.orders.length} orders, reported ${loss.reportedMs} ms\n`,
    );
    checkSpeedTarget('orders failed', outageMs, OUTAGE_LIMIT_MS);
  }

  it('gets its goal with one command, and keeps each order', async () => {
    await install('paris', '--zone paris');
    for (const machine of MACHINES.slice(1)) {
      const purpose = ZONES.includes(machine) ? `--new-zone ${machine}` : '--admin';
      const [token] = (await run('paris', `skein token create ${purpose} 2>/dev/null`)).split('\n');
      await install(machine, `${ip('paris')} --token ${token}`);
    }
    for (const zone of ZONES)
      await run(
        zone,
        `skein annotate ingressclass skein acme.skein.dev/server=${ACME_DIRECTORY} acme.skein.dev/terms=agreed`,
      );
    await run('paris', 'skein dns add apps.example.org');
    await startResolver(site(), 'apps.example.org', ZONES.map(ip));
    await run(
      'paris',
      `skein create namespace shop; skein spread shop; skein cordon paris
      skein apply -n shop -f examples/orders.yaml; skein rollout status -n shop sts/db; skein uncordon paris`,
    );
    customer = await startCustomer(site());

    const result = await run('paris', 'skein protect shop --survive zone');
    assert.match(
      result,
      /copied to a geo-replicated volume[^]*shop survives the loss of any one zone/,
    );
    await run('paris', /skein delete pvc .*/.exec(result)![0]);
    await customer.orderAfter(Date.now());
    assert.deepEqual(await missingOrders(site(), 'paris', 'db-0', keptOrders()), []);
  });

  it("fails over without the database's machine, and builds a standby on another", async () => {
    const { standby } = await untilProtected('paris');
    const victim = await machineWithData('paris');
    assert.match(await run('paris', `skein why node/${victim}`), /shop\/db +is replaced in about/);
    const offMs = Date.now();
    await site().machine(victim).powerOff();
    await checkTakeover(standby, offMs);
    await untilProtected(standby, REBUILD_TIMEOUT_MS);
    await site().machine(victim).boot();
  });

  it("keeps serving without the standby's machine, and says that the goal is not met", async () => {
    const { primary, standby } = await untilProtected('paris');
    const victim = site().machine(await machineWithData(standby));
    await victim.powerOff();
    await eventually(
      () => site().machine(primary).tryRun('skein doctor'),
      ({ output }) => /shop would not survive the loss of a zone/.test(output),
    );
    await customer.orderAfter(Date.now());
    assert.deepEqual(await missingOrders(site(), primary, 'db-0', keptOrders()), []);
    await victim.boot();
  });

  it('has one writer when a partition heals during the takeover', async () => {
    const { primary, standby } = await untilProtected('london');
    const others = MACHINES.filter((one) => zoneOf(one) !== primary)
      .map(ip)
      .join(', ');
    const inPrimary = (script: string): Promise<unknown> =>
      Promise.all(machinesOf(primary).map((one) => run(one, script)));
    const offMs = Date.now();
    await inPrimary(
      `nft 'table ip cut { chain in { type filter hook prerouting priority -400; ip saddr { ${others} } drop; }; }'`,
    );
    await untilTakeover(standby);
    await inPrimary('nft delete table ip cut');
    await checkTakeover(standby, offMs);
  });

  it('gives up a whole zone with one command, and gets a new standby', async () => {
    if ((await untilProtected('london')).primary !== 'paris')
      await run('london', 'skein move shop --to paris');
    const { standby } = await untilProtected('london');
    const early = await site().machine(standby).tryRun('skein zones lost paris --yes');
    assert.match(early.output, /Zone paris responds/);
    const offMs = Date.now();
    await Promise.all(machinesOf('paris').map((one) => site().machine(one).powerOff()));
    await checkTakeover(standby, offMs);
    assert.match(await run(standby, 'skein zones lost paris --yes'), /paris is removed/);
    await eventually(
      () => moveStatus(site(), standby),
      (status) =>
        status?.standbys.some(
          ({ zone, lagSeconds }) => zone !== 'paris' && lagSeconds !== undefined,
        ) === true,
    );
    await customer.orderAfter(Date.now());
    assert.deepEqual(await missingOrders(site(), standby, 'db-0', keptOrders()), []);
  });
});
