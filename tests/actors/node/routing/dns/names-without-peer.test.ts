// DNS while the local peer is down: the kernel forwards a pod's query to another machine.

import assert from 'node:assert/strict';
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import {
  dnsRuleChanges,
  dnsRuleSection,
} from '../../../../../actors/node/routing/dns/dns-rules.ts';
import { dnsFailoverActor } from '../../../../../actors/node/routing/dns/dns-failover-actor.ts';
import { createNftProcess } from '../../../../../actors/node/routing/nftables/nft-process.ts';
import { createRulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import type { RulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import { createPodPathTable } from '../../../../../actors/node/routing/pod-network/pod-paths.ts';
import {
  createActorSystem,
  createImmediateDispatcher,
  createSystemRandom,
} from '../../../../../runtime/index.ts';
import { apartNetworks, type MachineNetwork } from '../../../../containerd/machine-network.ts';
import { ownNetworkOrSkip } from '../../../../own-network.ts';
import { createOwnTime } from '../../../../own-time.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const run = promisify(execFile);
const PROGRAM = fileURLToPath(new URL('name-process.js', import.meta.url));
const ADDRESS = '10.96.0.10';
const KEPT_PORT = 5300;
const clock = createOwnTime();
const log = createRingLogger(clock, 100);

describe('the slots for DNS failover', () => {
  it('are shared by the available machines, separately for each family', () => {
    const valuesOf = (others: readonly string[]): readonly (string | undefined)[] =>
      dnsRuleChanges('ip', ADDRESS, others).flatMap((change) =>
        'in' in change && change.in === 'other-names'
          ? [change.type === 'element' ? change.value : undefined]
          : [],
      );
    const two = ['10.244.2.0', '10.244.3.0'];
    assert.deepEqual(valuesOf(['10.244.2.0', 'fd00::2', '10.244.3.0']), [
      ...two,
      ...two,
      ...two,
      ...two,
    ]);
    assert.deepEqual(new Set(valuesOf([])), new Set([undefined]));
    assert.ok(dnsRuleChanges('ip6', ADDRESS, two).every(({ type }) => type === 'no-element'));
  });
});

describe('a pod whose peer is down', () => {
  let machines: readonly MachineNetwork[] = [];
  let rules: RulesetWriter | undefined;
  const children: ChildProcess[] = [];
  const spaces: string[] = [];

  const inside = async (place: readonly string[], ...words: readonly string[]): Promise<string> => {
    const [program = '', ...others] = [...place, ...words];
    return (await run(program, others)).stdout;
  };
  const serve = async (place: readonly string[], address: string): Promise<ChildProcess> => {
    const [program, ...words] = [...place, process.execPath, PROGRAM, address];
    const child = spawn(program, words, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    children.push(child);
    await once(child, 'message');
    return child;
  };
  const end = async (child: ChildProcess): Promise<void> => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    child.kill('SIGKILL');
    await once(child, 'exit');
  };

  before(async function () {
    await ownNetworkOrSkip(this, [
      { name: 'nftables', holds: '/usr/sbin/nft' },
      { name: 'iproute2', holds: '/usr/bin/ip' },
      { name: 'bind9-dnsutils', holds: '/usr/bin/dig' },
    ]);
    machines = await apartNetworks(2, true);
  });
  after(async () => {
    rules?.close();
    await Promise.all(children.map(end));
    for (const space of spaces) await run('ip', ['netns', 'delete', space]);
    for (const words of machines.flatMap(({ toDelete }) => toDelete)) await run('ip', words);
  });

  it('is answered by another peer, from any port, over UDP and TCP, and by its own as soon as that is back', async () => {
    const [here, there] = machines.map(({ inside: words }) => words) as [string[], string[]];
    // The pod is a namespace of its own behind the first machine.
    const pod = `${here[1]!.split('/').at(-1)}-pod`;
    await run('ip', ['netns', 'add', pod]);
    spaces.push(pod);
    const within = ['nsenter', `--net=/run/netns/${pod}`];
    const ends = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', pod];
    await run('ip', ['-n', pod.replace(/-pod$/, ''), 'link', 'add', 'pod', ...ends]);
    await inside(here, 'ip', 'address', 'add', '10.244.1.1/24', 'dev', 'pod');
    await inside(here, 'ip', 'link', 'set', 'pod', 'up');
    await inside(here, 'ip', 'route', 'add', 'local', '10.96.0.0/12', 'dev', 'lo');
    await inside(within, 'ip', 'address', 'add', '10.244.1.2/24', 'dev', 'eth0');
    await inside(within, 'ip', 'link', 'set', 'eth0', 'up');
    await inside(within, 'ip', 'route', 'add', 'default', 'via', '10.244.1.1');
    await inside(there, 'ip', 'address', 'add', '10.244.2.0/32', 'dev', 'lo');

    const families = ['ip', 'ip6'] as const;
    const program = createNftProcess(['nsenter', here[1]!, 'nft', '-i']);
    rules = createRulesetWriter({ program, sections: [dnsRuleSection], families, clock, log });
    const system = createActorSystem({
      peer: 'a',
      clock,
      random: createSystemRandom(),
      log,
      dispatcher: createImmediateDispatcher(),
      onFailure: (_, error) => assert.fail(error),
    });
    const podPaths = createPodPathTable();
    system.spawn('relief', dnsFailoverActor, { node: 'a', address: ADDRESS, podPaths, rules });
    podPaths.show(new Map([['b', ['10.244.2.0/24']]]), new Set(['b']));
    const settled = await rules.settled();
    assert.ok(settled.ok, settled.ok ? '' : settled.error.message);

    // One attempt, so a lost query is a failure.
    const ask = (...way: readonly string[]): Promise<string> =>
      inside(
        within,
        'dig',
        `@${ADDRESS}`,
        '+short',
        '+tries=1',
        '+timeout=60',
        ...way,
        'web.default.svc.cluster.local',
      ).catch((error: { readonly stdout: string }) => error.stdout);
    const asked = async (): Promise<readonly string[]> => [
      await ask('+notcp'),
      await ask('+tcp'),
      // As resolvers do that keep their socket, and all others by chance.
      await ask('+notcp', '-b', `10.244.1.2#${KEPT_PORT}`),
    ];
    const right = '10.96.7.7\n';
    const all = [right, right, right];

    const own = await serve(here, ADDRESS);
    assert.deepEqual(await asked(), all);
    const other = await serve(there, '10.244.2.0');
    await end(own);
    assert.deepEqual(await asked(), all);
    const back = await serve(here, ADDRESS);
    await end(other);
    assert.deepEqual(await asked(), all);
    await serve(there, '10.244.2.0');
    await end(back);
    assert.deepEqual(await asked(), all);

    podPaths.show(new Map([['b', undefined]]));
    await rules.settled();
    assert.notEqual(await ask('+notcp'), right);
    await system.stop();
  });
});
