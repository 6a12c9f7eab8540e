// When pods may start, by what their engine and the kernel have.

import assert from 'node:assert/strict';
import { createNetworkGate } from '../../../../../actors/node/routing/pod-network/network-gate.ts';
import { podNetworkActor } from '../../../../../actors/node/routing/pod-network/pod-network-actor.ts';
import { createPodNetworkMemory } from '../../../../../actors/node/routing/pod-network/pod-network-state.ts';
import type { PodNetworkOptions } from '../../../../../actors/node/routing/pod-network/pod-network-state.ts';
import { createPodPathTable } from '../../../../../actors/node/routing/pod-network/pod-paths.ts';
import type { LinkReport, Member, MemberEvent, MemberStatus } from '../../../../../mesh/index.ts';
import { createActorSystem, failed, ok, SkeinError } from '../../../../../runtime/index.ts';
import { networkKey } from '../../../../../actors/objects/routing/zone-network.ts';
import type { ZoneNetwork } from '../../../../../actors/objects/routing/zone-network.ts';
import { createMemoryStore, type MemoryStore } from '../../../objects/memory-store.ts';
import { viewOf } from '../../../objects/view-of.ts';
import { createRingLogger } from '../../../../runtime/simulator/ring-logger.ts';
import { createSimulation } from '../../../../runtime/simulator/simulation.ts';

describe('pods on a machine', () => {
  /** What keeps them from starting after some seconds; undefined when nothing does. */
  async function trouble(over: Partial<PodNetworkOptions>): Promise<string | undefined> {
    const simulation = createSimulation('pods');
    const { clock, random, dispatcher } = simulation.peer('a');
    const log = createRingLogger(clock);
    const onFailure = (path: string, why: Error): void => assert.fail(`${path}: ${why.message}`);
    const system = createActorSystem({ peer: 'a', clock, random, log, dispatcher, onFailure });
    const refuse = () => Promise.resolve(failed(new SkeinError('unavailable', 'no such link')));
    const gate = createNetworkGate(clock);
    system.spawn('pod-network', podNetworkActor, {
      node: 'a',
      address: () => '10.0.0.1',
      store: createMemoryStore(),
      view: viewOf([
        {
          kind: 'Node',
          object: { metadata: { name: 'a' }, spec: { podCIDRs: ['10.244.1.0/24'] } },
        },
      ]),
      mesh: {
        self: 'a',
        member: () => undefined,
        memberNamed: () => undefined,
        onMember: () => () => undefined,
        setFacts: () => undefined,
        links: () => [],
        openStream: refuse,
        handleStream: () => () => undefined,
      },
      links: { run: refuse, ask: refuse, close: () => undefined },
      openFrames: refuse,
      openProbes: refuse,
      isEngineFree: () => Promise.resolve(ok(true)),
      hasEngineNetwork: () => Promise.resolve(false),
      configureEngine: refuse,
      wireGuardKeys: { secret: '', public: '' },
      rules: {
        change: () => undefined,
        expect: () => () => undefined,
        settled: () => Promise.resolve(ok(undefined)),
      },
      podPaths: createPodPathTable(),
      gate,
      memory: createPodNetworkMemory(),
      ...over,
    });
    await simulation.run({ untilMs: 8_000 });
    return gate.problem();
  }

  it('start if another program has configured their network, even if the kernel accepts no rules', async () => {
    const isEngineFree = () => Promise.resolve(ok(false));
    assert.equal(await trouble({ isEngineFree, rules: undefined }), undefined);
  });

  it('use the network of another peer of the machine', async () => {
    const hasEngineNetwork = () => Promise.resolve(true);
    assert.equal(await trouble({ hasEngineNetwork, rules: undefined }), undefined);
  });

  it('wait while there is none, and say why', async () => {
    assert.match((await trouble({ rules: undefined })) ?? '', /nftables rules cannot be written/);
    assert.equal(await trouble({}), 'no such link');
    assert.match((await trouble({ view: viewOf([]) })) ?? '', /no pod CIDR yet/);
  });

  /** The pod network actor of machine `a`, which knows `b`. */
  function keeper(member: (peer: string) => Member | undefined) {
    const simulation = createSimulation('pods');
    const { clock, random, dispatcher } = simulation.peer('a');
    const log = createRingLogger(clock);
    const onFailure = (path: string, why: Error): void => assert.fail(`${path}: ${why.message}`);
    const system = createActorSystem({ peer: 'a', clock, random, log, dispatcher, onFailure });
    const done = () => Promise.resolve(ok(undefined));
    const nodes = ['a', 'b'].map((name, at) => ({
      kind: 'Node' as const,
      object: {
        metadata: { name, annotations: { 'skein.dev/peer-id': name } },
        spec: { podCIDRs: [`10.244.${at}.0/24`] },
      },
    }));
    const listeners = new Set<(event: MemberEvent) => void>();
    const elements = new Set<string>();
    const lan = { isDelivered: true, path: 'direct' as LinkReport['path'] };
    const options: PodNetworkOptions & { readonly store: MemoryStore } = {
      node: 'a',
      address: () => '10.0.0.1',
      store: createMemoryStore(),
      view: viewOf(nodes),
      mesh: {
        self: 'a',
        member,
        memberNamed: member,
        onMember: (tell) => {
          listeners.add(tell);
          return () => listeners.delete(tell);
        },
        setFacts: () => undefined,
        links: () => [{ peer: 'b', path: lan.path } as LinkReport],
        openStream: () => Promise.resolve(failed(new SkeinError('unavailable', 'none'))),
        handleStream: () => () => undefined,
      },
      links: { run: done, ask: () => Promise.resolve(ok('')), close: () => undefined },
      openFrames: () => Promise.resolve(ok({ deliver: () => undefined, close: () => undefined })),
      openProbes: () =>
        Promise.resolve(
          ok({
            ask: () => Promise.resolve(true),
            isUp: () => Promise.resolve(true),
            isDelivered: () => Promise.resolve(lan.isDelivered),
            lookUp: () => Promise.resolve([]),
            close: () => undefined,
          }),
        ),
      isEngineFree: () => Promise.resolve(ok(true)),
      hasEngineNetwork: () => Promise.resolve(false),
      configureEngine: done,
      wireGuardKeys: { secret: '', public: '' },
      rules: {
        expect: () => () => undefined,
        change: (_family, changes) => {
          for (const change of changes) {
            if (change.type === 'element') elements.add(`${change.in} ${change.key}`);
            if (change.type === 'no-element') elements.delete(`${change.in} ${change.key}`);
          }
        },
        settled: done,
      },
      podPaths: createPodPathTable(),
      gate: createNetworkGate(clock),
      memory: createPodNetworkMemory(),
    };
    const start = (over: Partial<PodNetworkOptions> = {}): void => {
      const supervision = {
        directive: 'restart',
        maxRestarts: 5,
        withinMs: 60_000,
        backoffMs: 1,
      } as const;
      system.spawn('pod-network', podNetworkActor, { ...options, ...over }, supervision);
    };
    const tell = (event: MemberEvent): void => listeners.forEach((each) => each(event));
    const until = (untilMs: number) => simulation.run({ untilMs });
    const set = (network: Partial<ZoneNetwork>): void =>
      void options.store.apply({
        compare: [],
        success: [{ type: 'put', key: networkKey, value: JSON.stringify(network) }],
      });
    return { start, tell, until, elements, set, lan, ways: options.podPaths };
  }
  const memberWith = (peer: string, status: MemberStatus): Member => ({
    peer,
    status,
    incarnation: 1,
    addresses: [],
    facts: { name: peer, podNetwork: {}, nodeAddress: '10.0.0.2' },
  });
  const gone = 'gone 10.244.1.0/24';

  it('are reached again when a machine returns while the pod network actor restarts', async () => {
    let status: MemberStatus = 'dead';
    let isBroken = false;
    const { start, tell, until, elements } = keeper((peer) => {
      if (isBroken) {
        isBroken = false;
        throw new Error('a bug');
      }
      return memberWith(peer, status);
    });
    start();
    await until(1_000);
    assert.ok(elements.has(gone));
    isBroken = true;
    tell({ type: 'status', member: memberWith('b', 'dead'), was: 'alive' });
    status = 'alive';
    await until(2_000);
    assert.ok(!elements.has(gone));
  });

  it('are reached as before when this peer starts while that of their machine is down', async () => {
    const { start, until, elements, set, ways } = keeper((peer) => memberWith(peer, 'dead'));
    const routes: string[] = [];
    start({
      links: {
        run: (commands) => {
          routes.push(...commands.filter((command) => command.startsWith('ip route replace 10.')));
          return Promise.resolve(ok(undefined));
        },
        // What the peer's previous run left on the machine.
        ask: (command) =>
          Promise.resolve(
            ok(
              command.includes('route show')
                ? 'route [{"dst":"10.244.1.0/24","dev":"skein-wire","prefsrc":"10.244.0.0","metrics":[{"mtu":1420}]}]\n'
                : 'yes',
            ),
          ),
        close: () => undefined,
      },
    });
    await until(10_000);
    assert.deepEqual(routes, [
      'ip route replace 10.244.1.0/24 dev skein-wire proto 74 src 10.244.0.0 mtu 1420',
    ]);
    assert.ok(!elements.has(gone), 'its kernel answers');
    assert.equal(ways.lasting().size, 0, 'it answers no questions for names');
    // That machine would not hear of other settings.
    set({ podPort: 8_472 });
    await until(30_000);
    assert.equal(routes.length, 1);
    assert.ok(!elements.has(gone));
  });

  const starting = { ...memberWith('b', 'alive'), facts: { name: 'b' } };
  for (const [how, member] of [
    ['is unknown', undefined],
    ['is starting too', starting],
  ] as const) {
    it(`are reached and accepted as before when this peer starts while that of their machine ${how}`, async () => {
      const { start, until, elements, set, ways } = keeper((peer) =>
        peer === 'b' ? member : undefined,
      );
      const left = [
        'route [{"dst":"10.244.1.0/24","gateway":"10.244.1.0","dev":"skein-lan","metrics":[{"mtu":1430}]}]',
        'place skein-lan [{"mac":"0a:58:0a:f4:01:00","dst":"10.0.0.2"}]',
      ].join('\n');
      const removals: string[] = [];
      const run = (commands: readonly string[]) => {
        removals.push(...commands.filter((command) => /^(ip route|bridge fdb) del/.test(command)));
        return Promise.resolve(ok(undefined));
      };
      set({ trustsLan: true });
      start({ links: { run, ask: () => Promise.resolve(ok(left)), close: () => undefined } });
      await until(60_000);
      assert.deepEqual(removals, []);
      assert.ok(elements.has('members 10.0.0.2'), [...elements].join());
      assert.ok(ways.isDirect('b', '10.244.1.5'));
    });
  }

  it('are reached over the mesh while the LAN carries packets in only one direction', async () => {
    const { start, until, set, ways, lan } = keeper((peer) => memberWith(peer, 'alive'));
    const isDirectAt = async (ms: number): Promise<boolean> => {
      await until(ms);
      return ways.lasting().has('b');
    };
    set({ trustsLan: true });
    start();
    lan.isDelivered = false;
    assert.equal(await isDirectAt(60_000), true, 'a firewall drops only the probe of the underlay');
    // Probes inside the pod network still come back, through the relay.
    lan.path = 'relayed';
    assert.equal(await isDirectAt(95_000), false);
    assert.equal(await isDirectAt(200_000), false);
    lan.isDelivered = true;
    assert.equal(await isDirectAt(500_000), true);
  });

  it('are reached as before when their peer restarts and has not advertised its network yet', async () => {
    let isNew = false;
    const { start, tell, until } = keeper((peer) => {
      const member = memberWith(peer, 'alive');
      return isNew ? { ...member, facts: { name: peer, isStarting: true } } : member;
    });
    const ran: string[] = [];
    const run = (commands: readonly string[]) => {
      ran.push(...commands);
      return Promise.resolve(ok(undefined));
    };
    start({ links: { run, ask: () => Promise.resolve(ok('')), close: () => undefined } });
    await until(1_000);
    assert.ok(ran.some((command) => command.startsWith('ip route replace 10.244.1.0/24')));
    isNew = true;
    ran.length = 0;
    tell({ type: 'status', member: memberWith('b', 'alive'), was: 'dead' });
    await until(5_000);
    assert.deepEqual(ran, []);
  });

  it('leave no socket open when the pod network actor restarts while its port changes', async () => {
    let isBroken = false;
    const { start, tell, until, set } = keeper((peer) => {
      if (isBroken) {
        isBroken = false;
        throw new Error('a bug');
      }
      return memberWith(peer, 'alive');
    });
    const open = new Set<number>();
    let count = 0;
    let answerLate = (): void => undefined;
    start({
      openProbes: (_address, port) => {
        const number = count++;
        const close = (): void => assert.ok(open.delete(number), 'closed twice');
        const probes = {
          ask: () => Promise.resolve(true),
          isUp: () => Promise.resolve(true),
          isDelivered: () => Promise.resolve(true),
          lookUp: () => Promise.resolve([]),
          close,
        };
        open.add(number);
        if (port !== 8_474 || number !== 1) return Promise.resolve(ok(probes));
        return new Promise((resolve) => (answerLate = () => resolve(ok(probes))));
      },
    });
    await until(1_000);
    set({ podPort: 8_472 });
    await until(10_000);
    assert.deepEqual([...open], [0, 1]);
    isBroken = true;
    tell({ type: 'status', member: memberWith('b', 'alive'), was: 'suspect' });
    await until(11_000);
    answerLate();
    await until(20_000);
    assert.deepEqual([...open], [2]);
  });

  for (const [status, isAwaited] of [
    ['True', true],
    ['Unknown', false],
  ] as const) {
    it(`${isAwaited ? 'are' : 'are not'} awaited from a machine whose Node has Ready=${status}`, async () => {
      const { start, until } = keeper((peer) =>
        peer === 'a' ? memberWith(peer, 'alive') : undefined,
      );
      const nodes = ['a', 'b'].map((name, at) => ({
        kind: 'Node' as const,
        object: {
          metadata: { name, annotations: { 'skein.dev/peer-id': name } },
          spec: { podCIDRs: [`10.244.${at}.0/24`] },
          status: { conditions: [{ type: 'Ready', status }] },
        },
      }));
      let isKnown = false;
      start({
        view: viewOf(nodes),
        rules: {
          expect: () => () => void (isKnown = true),
          change: () => undefined,
          settled: () => Promise.resolve(ok(undefined)),
        },
      });
      await until(5_000);
      assert.equal(isKnown, !isAwaited);
    });
  }
});
