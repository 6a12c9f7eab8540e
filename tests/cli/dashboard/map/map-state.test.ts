// The cluster map over time: which pods are shown as moving, and what stays of a lost zone.

import { deepEqual, equal } from 'node:assert/strict';
import { machinesOf } from '../../../../cli/dashboard/machines.ts';
import { densityOf } from '../../../../cli/dashboard/map/cluster-map.ts';
import { nextMapState, type MapState } from '../../../../cli/dashboard/map/map-state.ts';
import { moveTexts } from '../../../../cli/dashboard/map/pod-moves.ts';
import type { Peer, Pod } from '../../../../cli/dashboard/objects.ts';
import { workloadsOf } from '../../../../cli/dashboard/workloads.ts';
import { shownZones } from '../../../../cli/dashboard/zones.ts';

const ZONE_OF: Readonly<Record<string, string>> = { a: 'office', b: 'office', p: 'paris' };
const annotationsOf = (machine: string) => ({ 'skein.dev/zone': ZONE_OF[machine]! });

/** `web-1@a` is a pod of `web` on the machine `a`. */
function podOf(text: string): Pod {
  const [name = '', nodeName = ''] = text.split('@');
  const kind = name.startsWith('agent') ? 'DaemonSet' : 'StatefulSet';
  const ownerReferences = [{ kind, name: name.split('-')[0]!, uid: '', controller: true }];
  return {
    metadata: {
      name,
      uid: name,
      namespace: 'shop',
      ownerReferences,
      annotations: annotationsOf(nodeName),
    },
    spec: { nodeName },
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  };
}

interface Scene {
  readonly atS: number;
  readonly pods: string;
  /** The facts of the machine `a`. */
  readonly a?: Peer['status'];
  /** `closed`: it does not list its peers. */
  readonly paris?: 'closed' | 'lost';
}

function play(...scenes: readonly Scene[]): MapState {
  return scenes.reduce<MapState | undefined>((before, { atS, pods, a, paris }) => {
    const peers = ['a', 'b', ...(paris === undefined ? ['p'] : [])].map((name) => ({
      metadata: { name, annotations: annotationsOf(name) },
      status: { state: 'alive', role: 'voter', capacity: {}, ...(name === 'a' && a) },
    }));
    const zones = shownZones([
      { metadata: { name: 'office' } },
      {
        metadata: { name: 'paris' },
        spec: { serverName: 'paris' },
        status: { state: paris === 'lost' ? 'silent' : 'open' },
      },
    ]);
    const machines = machinesOf([], peers.slice(0, 2), new Map(), () => 'well');
    const workloads = workloadsOf(
      { pods: pods.split(' ').map(podOf), controllers: {} },
      () => 'well',
    );
    return nextMapState(before, { here: 'office', zones, machines, peers }, workloads, atS * 1_000);
  }, undefined)!;
}

const moved = ({ history }: MapState): readonly string[] =>
  moveTexts(history.moves).map(([{ to }, text]) => `${to.workload.name}: ${text}`);

const drawn = ({ zones }: MapState): readonly string[] =>
  zones.flatMap(({ machines }) =>
    machines.map(({ name, word, shownPods }) =>
      [name, word, ...shownPods.map(({ state }) => state)].join(' '),
    ),
  );

describe('the cluster map', () => {
  it('moves the pods of a failed machine, also if their replacements appear before the failure', () => {
    const pods = 'web-1@a web-2@b agent-1@a';
    const replaced = `${pods} web-3@b agent-2@b cart-1@b`;
    const state = play(
      { atS: 0, pods },
      { atS: 2, pods: replaced },
      { atS: 5, pods: replaced, a: { state: 'dead' } },
      { atS: 9, pods: `${replaced} web-4@b`, a: { state: 'dead' } },
    );
    deepEqual(moved(state), ['web: 1 pod moved from a to b']);
    equal(drawn(state)[0], 'a unavailable lost lost');
  });

  it('moves the pods of a drained machine, but not those of a rollout or a scale-up', () => {
    const a = { unschedulable: true };
    deepEqual(moved(play({ atS: 0, pods: 'web-1@a', a }, { atS: 1, pods: 'web-2@b', a })), [
      'web: 1 pod moved from a to b',
    ]);
    deepEqual(moved(play({ atS: 0, pods: 'web-1@a' }, { atS: 1, pods: 'web-2@b' })), []);
    deepEqual(
      moved(play({ atS: 0, pods: 'web-1@a', a }, { atS: 1, pods: 'web-1@a web-2@b', a })),
      [],
    );
  });

  it('remembers the machines and pods of a lost zone until they have moved, and forgets the moves later', () => {
    const scenes: readonly Scene[] = [
      { atS: 0, pods: 'web-1@a web-2@p web-3@p' },
      { atS: 3, pods: 'web-1@a', paris: 'closed' },
      { atS: 8, pods: 'web-1@a', paris: 'lost' },
      { atS: 45, pods: 'web-1@a web-4@a web-5@b', paris: 'lost' },
    ];
    deepEqual(moved(play(...scenes)), ['web: 2 pods moved from zone paris to zone office']);
    equal(drawn(play(...scenes))[2], 'p unreachable lost lost');
    const later = play(...scenes, { ...scenes[3]!, atS: 200 });
    deepEqual([moved(later), drawn(later)[2]], [[], 'p unreachable']);
  });

  it('infers the machines of a zone that does not list them, without a state', () => {
    const [, paris] = play({ atS: 0, pods: 'web-1@p', paris: 'closed' }).zones;
    deepEqual(
      [paris!.hasDetails, paris!.quorum, paris!.machines[0]!.health],
      [false, undefined, 'unknown'],
    );
  });

  it('draws less for each pod as the cluster grows', () => {
    deepEqual(
      [densityOf(3, 40), densityOf(3, 300), densityOf(500, 0)],
      ['labels', 'dots', 'cells'],
    );
  });
});
