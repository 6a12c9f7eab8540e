// Two zones, and a stand-in for their autoscalers that starts machines with cloud-init whenever pods are pending.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { writeChangedRelease } from './changed-releases.ts';
import { equipWithSkein } from './first-tutorial.ts';
import { useSite } from './site-fixture.ts';

const SPARE = ['e1', 'e2'];
const WAIT_MS = 600_000;
const SEED = '/var/lib/cloud/seed/nocloud';

describe('zones that grow', function () {
  const site = useSite(this, ['paris', 'london', ...SPARE], {
    hasSsh: true,
    packages: ['cloud-init', 'curl'],
  });
  const run = async (script: string): Promise<string> => {
    const { code, output } = await site().onLaptop(script);
    assert.equal(code, 0, `${script}\n${output}`);
    return output;
  };
  const awaitOutput = (script: string, wanted: RegExp): Promise<unknown> =>
    eventually(
      () => site().onLaptop(script),
      ({ output }) => wanted.test(output),
      WAIT_MS,
    );
  const pendingIn = (zone: string): string =>
    `skein get pods -n shop --zone ${zone} --field-selector spec.nodeName= -o name`;
  const create = async (name: string, zone: string): Promise<string> => {
    const userData = await run(`base64 -w 0 ${zone}.yaml`);
    return site().machine(name).run(`mkdir -p ${SEED}; cd ${SEED}
      echo ${userData} | base64 -d > user-data; echo 'instance-id: ${name}' > meta-data
      cloud-init init --local; cloud-init init; cloud-init modules --mode config; cloud-init modules --mode final || true`);
  };

  before(async () => {
    await equipWithSkein(site());
    await run(`skein machines add --zone paris root@paris -- --price 1
      skein machines add --zone london root@london -- --price 2`);
    for (const [zone, price] of [
      ['paris', 1],
      ['london', 2],
    ] as const)
      await run(`skein zones grow --zone ${zone} --machines 1 --price ${price} --cpu 1500m --memory 1Gi
        skein machines cloud-init --zone ${zone} --machines 1 --price ${price} --provider-id 'test://{{ v1.instance_id }}' > ${zone}.yaml`);
    // One such pod fits on a machine.
    const { output: cores } = await site().onLaptop('nproc');
    const cpu = `${Math.floor(Number(cores) * 550)}m`;
    await run(`skein zones grow --zone paris --cpu ${cpu}; skein zones grow --zone london --cpu ${cpu}
      skein create namespace shop; skein spread shop
      skein create deployment web -n shop --image nginx --replicas 2
      skein patch deployment web -n shop -p '{"spec":{"strategy":{"type":"Recreate","rollingUpdate":null},"template":{"spec":{"containers":[{"name":"nginx","resources":{"requests":{"cpu":"${cpu}"}}}]}}}}'
      skein rollout status deploy/web -n shop`);
  });

  it('adds a machine to the cheaper zone when all capacity is used', async () => {
    await run('skein scale deploy/web -n shop --replicas 3');
    await awaitOutput(pendingIn('paris'), /^pod/);
    assert.doesNotMatch(await run(pendingIn('london')), /^pod/);
    await create('e1', 'paris');
    await run('skein rollout status deploy/web -n shop');
    assert.equal(await run("skein get node e1 -o 'jsonpath={.spec.providerID}'"), 'test://e1');
    assert.match(await run('skein peers'), /^e1 .*light/m);
    await awaitOutput('skein zones', /^paris .* 2$/m);
  });

  it('has valid user data, leaves no token behind, and has rules against the metadata addresses', async () => {
    const e1 = site().machine('e1');
    assert.match(await e1.run('cloud-init schema --system'), /Valid/);
    await e1.run('test ! -e /run/skein-join');
    assert.match(await e1.run('nft list set ip skein metadata'), /169\.254\.0\.0\/16/);
    assert.match(await e1.run('nft list chain ip skein before-pass'), /ip daddr @metadata reject/);
  });

  it('admits no more machines than the limit', async () => {
    const token = /\b[a-z0-9]{8}\.[\w-]{22}\.[\w-]{43}/.exec(await run('cat paris.yaml'))![0];
    const { code, output } = await site()
      .machine('e2')
      .tryRun(
        `tar -xzf skein-*.tar.gz --strip-components=1; echo ${token} | ./skein install 192.0.2.11 --token -`,
      );
    assert.notEqual(code, 0);
    assert.match(output, /admits 1 machines at a time/);
  });

  it('upgrades an ephemeral machine with its zone', async () => {
    await writeChangedRelease(site().laptopHome, 'sound');
    assert.match(
      await run('skein upgrade apply sound.tar.gz --zone all'),
      /^london: done$[^]*^paris: done$[^]*^e1: done$/m,
    );
  });

  it('keeps a live peer whose Node is deleted', async () => {
    await run('skein delete node e1');
    await awaitOutput('skein get node e1', /Ready/);
    await run('skein rollout status deploy/web -n shop');
  });

  it('empties that machine first, and forgets it when it is gone', async () => {
    await run('skein scale deploy/web -n shop --replicas 2');
    await awaitOutput('skein get pods -n shop --field-selector spec.nodeName=e1', /^No resources/);
    await site().machine('e1').powerOff();
    await awaitOutput('skein get nodes -o name', /^node\/paris\n$/);
    await awaitOutput('skein why', /No problem found/);
    await awaitOutput('skein zones', /^paris .* 1$/m);
  });

  it("admits another machine then, which leaves at once in the provider's interruption hook", async () => {
    await site().machine('e2').reinstall();
    await create('e2', 'paris');
    await awaitOutput('skein get node e2', / Ready/);
    await site().machine('e2').run('env -i /usr/local/bin/skein leave');
    assert.equal(await run('skein get nodes -o name'), 'node/paris\n');
  });
});
