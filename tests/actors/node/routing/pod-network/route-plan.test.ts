// The routes that the kernel gets so that pods on other machines are reachable by their addresses.

import assert from 'node:assert/strict';
import { ownStateOf } from '../../../../../actors/node/routing/pod-network/desired-entries.ts';
import type { LinkEntries } from '../../../../../actors/node/routing/pod-network/network-links.ts';
import { createWrittenElements } from '../../../../../actors/node/routing/pod-network/pod-elements.ts';
import { createWrittenEntries } from '../../../../../actors/node/routing/pod-network/written-entries.ts';
import { FIRST_NETWORK } from '../../../../../actors/objects/routing/zone-network.ts';
import {
  linkAddress,
  podRoutes,
  type OtherMachine,
  type PodLink,
} from '../../../../../actors/node/routing/pod-network/route-plan.ts';
import { createPodPathTable } from '../../../../../actors/node/routing/pod-network/pod-paths.ts';

const OWN = ['10.244.1.0/24', 'fd00:0:0:1::/64'];
const links: readonly PodLink[] = ['skein-mesh', 'skein-lan'];
const carried = { link: 'skein-mesh', mtu: 16_000 } as const;
const other: OtherMachine = { node: 'b', ranges: ['10.244.2.0/24'], path: carried };

function linkCommands(old: LinkEntries, next: LinkEntries): readonly string[] {
  const written = createWrittenEntries();
  written.assign('b', old);
  return [...written.assign('b', next), ...written.takeRemovals()];
}

describe('the plan for pods of other machines', () => {
  it('routes their range to the peer that carries frames', () => {
    assert.deepEqual(linkCommands(new Map(), podRoutes(OWN, [other], links)), [
      'bridge fdb replace 0a:58:0a:f4:02:00 dev skein-mesh dst 192.0.0.8 self permanent',
      'ip neigh replace 10.244.2.0 lladdr 0a:58:0a:f4:02:00 dev skein-mesh nud permanent',
      'ip route replace 10.244.2.0/24 via 10.244.2.0 dev skein-mesh onlink proto 74 src 10.244.1.0 mtu 16000',
    ]);
  });

  it('changes one route when the path to a machine changes', () => {
    const before = podRoutes(OWN, [other], links);
    const wired = { ...other, path: { link: 'skein-wire', mtu: 1420 } } as const;
    assert.deepEqual(linkCommands(before, podRoutes(OWN, [wired], links)), [
      'ip route replace 10.244.2.0/24 dev skein-wire proto 74 src 10.244.1.0 mtu 1420',
    ]);
  });

  it('changes one FDB entry when a machine moves on a trusted LAN', () => {
    const at = (lanAddress: string) => podRoutes(OWN, [{ ...other, lanAddress }], links);
    assert.deepEqual(linkCommands(at('192.168.0.2'), at('192.168.0.9')), [
      'bridge fdb replace 0a:58:0a:f4:02:00 dev skein-lan dst 192.168.0.9 self permanent',
    ]);
  });

  it('removes all of a machine that is gone, the route first', () => {
    const commands = linkCommands(podRoutes(OWN, [other], links), new Map());
    assert.equal(commands.length, 3);
    assert.match(commands[0]!, /^ip route del 10\.244\.2\.0\/24 /);
  });

  it('keeps the entries of a range that moves to another node, in whichever order the two change', () => {
    const routes = podRoutes(OWN, [other], links);
    for (const order of [
      ['b', 'c'],
      ['c', 'b'],
    ]) {
      const written = createWrittenEntries();
      written.assign('b', routes);
      const added = order.flatMap((node) =>
        written.assign(node, node === 'c' ? routes : new Map()),
      );
      assert.deepEqual([...added, ...written.takeRemovals()], []);
    }
  });

  it('routes each family by its own address, and leaves out one that this machine lacks', () => {
    const both = { ...other, ranges: ['10.244.2.0/24', 'fd00:0:0:2::/64'] };
    const routesOf = (own: readonly string[]) =>
      [...podRoutes(own, [both], links).keys()].filter((name) => name.startsWith('route'));
    assert.deepEqual(routesOf(OWN), ['route 10.244.2.0/24', 'route fd00:0:0:2::/64']);
    assert.deepEqual(routesOf(OWN.slice(1)), ['route fd00:0:0:2::/64']);
    const wanted = [...podRoutes(OWN, [both], links).values()].map(({ put }) => put);
    assert.ok(
      wanted.some((put) => put.includes('fd00:0:0:2::/64 via fe80::af4:200 dev skein-mesh')),
    );
    assert.equal(linkAddress('fd00:1122:3344:5566::/64'), '0a:58:33:44:55:66');
  });
});

describe('the nftables elements of the pod network', () => {
  it('close the port for unencrypted frames to non-members, also while this machine is alone', () => {
    const ports = (lanAddress: string | undefined): readonly string[] => {
      const machine = { own: OWN, zone: [], podPort: 7480, lanAddress, wireKey: undefined };
      const { elements } = ownStateOf({ machine, network: FIRST_NETWORK });
      return elements.filter((element) => element.includes('lan-port'));
    };
    assert.deepEqual(ports('192.168.0.1'), ['ip lan-port 7481', 'ip6 lan-port 7481']);
    assert.deepEqual(ports(undefined), []);
  });

  it('stay while any machine needs them', () => {
    const written = createWrittenElements();
    const types = (node: string, elements: readonly string[]): readonly string[] =>
      written.assign(node, elements).map(({ change }) => change.type);
    const shared = ['ip members 192.168.0.2'];
    assert.deepEqual(
      [types('b', shared), types('c', shared), types('b', []), types('c', [])],
      [['element'], [], [], ['no-element']],
    );
  });
});

describe('the table of pod paths', () => {
  it('says which addresses are reachable, and reports which nodes changed', () => {
    const board = createPodPathTable();
    const told: (readonly string[])[] = [];
    const stop = board.onChange((nodes) => told.push(nodes));
    board.show(new Map([['b', OWN]]));
    board.show(new Map([['b', OWN]]));
    assert.ok(board.isDirect('b', '10.244.1.7') && board.isDirect('b', 'fd00:0:0:1::7'));
    assert.ok(!board.isDirect('b', '10.244.2.7') && !board.isDirect('c', '10.244.1.7'));
    assert.ok(!board.isDirect('b', ''));
    board.show(new Map([['b', undefined]]));
    assert.ok(!board.isDirect('b', '10.244.1.7'));
    stop();
    board.show(new Map([['b', OWN]]));
    assert.deepEqual(told, [['b'], ['b']]);
  });
});
