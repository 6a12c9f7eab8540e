// Real connections through the kernel's Service rules, with both of its methods for choosing a pod.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { createNftProcess } from '../../../../../actors/node/routing/nftables/nft-process.ts';
import { ruleSections } from '../../../../../actors/node/routing/nftables/rule-sections.ts';
import { createRulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import type { RulesetWriter } from '../../../../../actors/node/routing/nftables/ruleset-writer.ts';
import { createShellNetworkLinks } from '../../../../../actors/node/routing/pod-network/shell-network-links.ts';
import { ANY_PORT } from '../../../../../actors/node/routing/route-table.ts';
import { createPersistentShell } from '../../../../../actors/node/routing/services/persistent-shell.ts';
import { createKernelServices } from '../../../../../actors/node/routing/services/kernel-services.ts';
import type { KernelServices } from '../../../../../actors/node/routing/services/kernel-services.ts';
import type { MachineShell } from '../../../../../actors/node/routing/services/machine-shell.ts';
import type { Frontend } from '../../../../../actors/node/routing/services/frontends.ts';
import { createSystemClock } from '../../../../../runtime/index.ts';
import { ownNetworkOrSkip } from '../../../../own-network.ts';
import { sendInit } from './sctp-packets.ts';
import { createServiceNetworks, type Question, type ServiceNetworks } from './service-networks.ts';
import { createRingLogger, type RingLogger } from '../../../../runtime/simulator/ring-logger.ts';

const SERVICES = { ip: '10.96.0.1', ip6: 'fd00:96::1' };

const endpoint = (last: number): Frontend['endpoints'][number] => ({
  node: 'n',
  podUid: `pod-${last}`,
  port: 8080,
  addresses: [`10.244.0.${last}`, `fd00:244::${last}`],
});

const places = (pods: readonly number[], more: Partial<Frontend> = {}): readonly Frontend[] =>
  Object.values(SERVICES).flatMap((address) =>
    (['TCP', 'UDP'] as const).map((protocol) => ({
      address,
      port: 80,
      protocol,
      isNear: false,
      isSticky: false,
      staySeconds: 10_800,
      sources: [],
      endpoints: pods.map(endpoint),
      side: 'inside',
      ...more,
    })),
  );

for (const choosing of ['numbers', 'clients'] as const) {
  describe(`connections to Services, chosen by ${choosing}`, function () {
    let networks: ServiceNetworks;
    let writer: RulesetWriter;
    let shell: MachineShell;
    let kernel: KernelServices;
    let log: RingLogger;
    /** As a peer does at its start: it knows nothing of what the kernel has. */
    let begin: () => void;

    before(async function () {
      await ownNetworkOrSkip(this, [
        { name: 'nftables', holds: '/usr/sbin/nft' },
        { name: 'conntrack', holds: '/usr/sbin/conntrack' },
        { name: 'iproute2', holds: '/usr/bin/ip' },
      ]);
      networks = await createServiceNetworks();
      const { inside } = networks;
      const [first = '', ...words] = inside.machine;
      const clock = createSystemClock();
      log = createRingLogger(clock, 20);
      const program = [first, ...words, 'nft', '-i'] as const;
      const families = ['ip', 'ip6'] as const;
      const services = { services: ['10.96.0.0/12', 'fd00:96::/112'] };
      shell = createPersistentShell(createShellNetworkLinks([first, ...words, 'sh']), log);
      begin = () => {
        writer?.close();
        writer = createRulesetWriter({
          program: createNftProcess(program),
          sections: ruleSections,
          families,
          clock,
          log,
          choosing,
          ask: shell.ask,
        });
        const isService = (address: string): boolean => /^(10\.96\.|fd00:96:)/.test(address);
        const where = { network: services, isService };
        const options = { rules: writer, shell, ...where, hasShortWays: true, choosing };
        kernel = createKernelServices(options);
      };
      begin();
    });
    after(async () => {
      writer?.close();
      shell?.close();
      await networks?.close();
    });

    const lead = async (all: readonly Frontend[]): Promise<void> => {
      kernel.put('web', all, () => undefined);
      await kernel.settled();
      assert.deepEqual(log.lines(), []);
    };
    const podsFor = async (question: Question, times: number): Promise<readonly string[]> => {
      const answers = await networks.ask(Array.from({ length: times }, () => question));
      return [...new Set(answers.map(({ pod }) => pod))].sort();
    };

    it('reach all of their pods, by IPv4 and IPv6', async () => {
      await lead(places([2, 3, 4]));
      const all = (begin: string): readonly string[] => [2, 3, 4].map((last) => `${begin}${last}`);
      const tcp = { protocol: 'tcp', port: 80 } as const;
      assert.deepEqual(await podsFor({ ...tcp, to: SERVICES.ip }, 100), all('10.244.0.'));
      assert.deepEqual(await podsFor({ ...tcp, to: SERVICES.ip6 }, 100), all('fd00:244::'));
    });

    const printed = async (): Promise<string> => {
      const [program, ...words] = [...networks.inside.machine, 'nft', 'list', 'ruleset'];
      return (await promisify(execFile)(program, words)).stdout;
    };

    it('stay with their pod when others are added, also over a restart, and move when it is removed', async () => {
      const isSticky = true;
      for (const [family, to] of Object.entries(SERVICES)) {
        const from = family === 'ip' ? '10.244.0.' : 'fd00:244::';
        const question = { protocol: 'tcp', to, port: 80 } as const;
        // By its hash, the client belongs to one of them at most.
        for (const own of [2, 3, 4]) {
          await lead(places([own], { isSticky }));
          assert.deepEqual(await podsFor(question, 1), [`${from}${own}`]);
          await lead(places([2, 3, 4], { isSticky }));
          assert.deepEqual(await podsFor(question, 5), [`${from}${own}`]);
          begin();
          await lead(places([2, 3, 4], { isSticky }));
          assert.deepEqual(await podsFor(question, 5), [`${from}${own}`]);
          const others = [2, 3, 4].filter((other) => other !== own);
          await lead(places(others, { isSticky }));
          const [next] = await podsFor(question, 5);
          assert.ok(others.some((other) => next === `${from}${other}`));
        }
      }
    });

    it('may move to another pod after the affinity timeout', async () => {
      const isSticky = true;
      await lead([]);
      for (const to of Object.values(SERVICES)) {
        const question = { protocol: 'tcp', to, port: 80 } as const;
        const found = new Set<string>();
        for (const own of [2, 3, 4]) {
          await lead(places([own], { isSticky, staySeconds: 1 }));
          await podsFor(question, 1);
          // The kernel forgets the client.
          while (/ timeout 1s expires /.test(await printed())) await delay(50);
          await lead(places([2, 3, 4], { isSticky }));
          for (const pod of await podsFor(question, 1)) found.add(pod);
          await lead([]);
        }
        assert.equal(found.size, 1);
      }
    });

    it('are redistributed after a timeout that is shorter than the default', async () => {
      await lead([]);
      const question = { protocol: 'tcp', to: SERVICES.ip, port: 80 } as const;
      const found = new Set<string>();
      while (found.size < 2) {
        await lead(places([2, 3, 4], { isSticky: true, staySeconds: 600 }));
        for (const pod of await podsFor(question, 3)) found.add(pod);
        // The kernel forgets all clients.
        await lead([]);
      }
    });

    it('reach a load balancer only from the allowed source ranges', async () => {
      await lead(places([2], { sources: ['192.0.2.2/32', '2001:db8::/64'] }));
      const question = { protocol: 'udp', to: SERVICES.ip, port: 80 } as const;
      const [, answer] = await networks.ask([
        { ...question, from: '192.0.2.3', isVain: true },
        { ...question, from: '192.0.2.2' },
      ]);
      assert.deepEqual(answer!.received, ['192.0.2.2']);
      assert.deepEqual(await podsFor({ ...question, to: SERVICES.ip6 }, 1), ['fd00:244::2']);
    });

    // A client with session affinity is not routed to another pod.
    if (choosing !== 'clients') {
      it('are routed to another endpoint when one refuses them, if that is enabled', async () => {
        const closed = [
          { ...endpoint(3), port: 8081 },
          { address: '192.0.2.1', port: 8081 },
        ];
        const endpoints = [endpoint(2), endpoint(3), endpoint(4), ...closed];
        await lead(places([], { endpoints, isRetried: true }));
        const pods = await podsFor({ protocol: 'tcp', to: SERVICES.ip, port: 80 }, 8);
        assert.ok(!pods.includes('ECONNREFUSED'));
        await lead(places([], { endpoints: closed.slice(1), isRetried: true }));
        const none = await podsFor({ protocol: 'tcp', to: SERVICES.ip, port: 80 }, 1);
        assert.deepEqual(none, ['ECONNREFUSED']);
      });
    }

    it('reach a host port only at an address that the machine has', async () => {
      const own = { isNamed: true, port: 8080, endpoints: [endpoint(4)] } as const;
      const addresses = ['192.0.2.1', '10.244.0.3'];
      await lead(addresses.map((address) => ({ ...places([])[0]!, ...own, address })));
      const found = await networks.ask(
        addresses.map((to) => ({ protocol: 'tcp', to, port: 8080 }) as const),
      );
      assert.deepEqual(
        found.map(({ pod }) => pod),
        ['10.244.0.4', '10.244.0.3'],
      );
      assert.deepEqual(await Promise.all(addresses.map(kernel.isOwnAddress)), [true, false]);
    });

    it('reach a pod by SCTP as well', async () => {
      await lead(places([4]).map((place) => ({ ...place, protocol: 'SCTP' })));
      assert.equal(await sendInit(networks.inside, SERVICES.ip, 80), '10.244.0.4 8080');
    });

    it('move a UDP client from a pod that is gone', async () => {
      await lead(places([3]));
      for (const [to, begin] of [
        [SERVICES.ip, '10.244.0.'],
        [SERVICES.ip6, 'fd00:244::'],
      ] as const) {
        const question = {
          protocol: 'udp',
          to,
          port: 80,
          from: begin.includes(':') ? '::' : '0.0.0.0',
        } as const;
        assert.deepEqual(await podsFor(question, 1), [`${begin}3`]);
        await lead(places([4]));
        // The flow is ended a moment after the rules have changed.
        let pods = await podsFor(question, 1);
        while (pods[0] !== `${begin}4`) pods = await podsFor(question, 1);
        await lead(places([3]));
      }
    });

    it('keep their port at a virtual IP, follow its pods, and are refused without pods', async () => {
      const virtual = (pods: readonly number[]): Promise<void> => {
        const endpoints = pods.map((last) => ({ ...endpoint(last), port: ANY_PORT }));
        return lead(places([], { port: ANY_PORT, endpoints }));
      };
      for (const [to, begin] of [
        [SERVICES.ip, '10.244.0.'],
        [SERVICES.ip6, 'fd00:244::'],
      ] as const) {
        const tcp = { protocol: 'tcp', to, port: 8080 } as const;
        const udp = { ...tcp, protocol: 'udp' } as const;
        await virtual([2, 3]);
        assert.deepEqual(await podsFor(tcp, 60), [`${begin}2`, `${begin}3`]);
        assert.deepEqual(await podsFor({ ...tcp, port: 8081 }, 1), ['ECONNREFUSED']);
        assert.notDeepEqual(await podsFor(udp, 1), [`${begin}4`]);
        await virtual([4]);
        // The flow is ended a moment after the rules have changed.
        let pods = await podsFor(udp, 1);
        while (pods[0] !== `${begin}4`) pods = await podsFor(udp, 1);
        await virtual([]);
        assert.deepEqual(await podsFor(tcp, 1), ['ECONNREFUSED']);
      }
    });

    it('reach no program of the machine, with pods or without', async () => {
      const nobody = async (port: number): Promise<void> => {
        for (const to of Object.values(SERVICES)) {
          assert.deepEqual(await podsFor({ protocol: 'tcp', to, port }, 1), ['ECONNREFUSED']);
        }
      };
      await nobody(8080);
      kernel.put('web', places([]), ({ address }) => ({ address, port: 8080 }));
      await kernel.settled();
      await nobody(80);
    });

    it('leave no element behind', async () => {
      await lead([]);
      const left = /10\.96\.0\.1|fd00:96::1|10\.244\.0\.|fd00:244::|clients-/;
      let rules = await printed();
      // Chains and sets go a little later.
      while (left.test(rules)) {
        await delay(50);
        rules = await printed();
      }
      assert.match(rules, /map tcp-backends/);
    });
  });
}
