// What the dashboard concludes from pods, their controllers, machines and the doctor.

import { deepEqual, equal, match } from 'node:assert/strict';
import { canDelete } from '../../../cli/dashboard/actions.ts';
import { findingsOf, verdictOf } from '../../../cli/dashboard/findings.ts';
import type { Verdict } from '../../../cli/dashboard/findings.ts';
import { machinesOf } from '../../../cli/dashboard/machines.ts';
import type { Controller, DoctorFinding, Node, Pod } from '../../../cli/dashboard/objects.ts';
import { workloadsOf } from '../../../cli/dashboard/workloads.ts';

const NOW_MS = Date.parse('2026-11-22T12:00:00Z');
const ago = (minutes: number): string => new Date(NOW_MS - minutes * 60_000).toISOString();

const node = (name: string, status = 'True'): Node => ({
  metadata: { name },
  status: { conditions: [{ type: 'Ready', status }], allocatable: { pods: '110' } },
});

const deployment = (name: string, replicas: number, ready: number): Controller => ({
  metadata: { name, namespace: 'shop', generation: 1 },
  spec: { replicas },
  status: { observedGeneration: 1, updatedReplicas: replicas, readyReplicas: ready },
});

const podOf = (name: string, more: Pod): Pod => ({
  ...more,
  metadata: {
    name: `${name}-5d-x`,
    namespace: 'shop',
    labels: { 'pod-template-hash': '5d' },
    ownerReferences: [{ kind: 'ReplicaSet', name: `${name}-5d`, uid: '', controller: true }],
  },
});

const crashing: Pod = {
  spec: { nodeName: 'a' },
  status: {
    phase: 'Running',
    containerStatuses: [
      {
        name: 'main',
        restartCount: 4,
        state: { waiting: { reason: 'CrashLoopBackOff' } },
        lastState: { terminated: { exitCode: 3, message: 'no database', finishedAt: ago(1) } },
      },
    ],
  },
};

const unplaced: Pod = {
  status: { conditions: [{ type: 'PodScheduled', status: 'False', message: 'no room' }] },
};

const starting: Pod = {
  spec: { nodeName: 'a' },
  status: { phase: 'Pending', startTime: ago(1) },
};

const ready: Pod = {
  spec: { nodeName: 'a' },
  status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
};

const evicted: Pod = {
  spec: { nodeName: 'a' },
  status: { phase: 'Failed', reason: 'Evicted', message: 'the disk was full' },
};

interface Scene {
  readonly nodes?: readonly Node[];
  readonly pods?: readonly Pod[];
  readonly deployments?: readonly Controller[];
  readonly jobs?: readonly Controller[];
  readonly told?: readonly DoctorFinding[];
}

function look({ nodes = [node('a'), node('b')], pods = [], told = [], ...scene }: Scene) {
  const controllers = { Deployment: scene.deployments ?? [], Job: scene.jobs ?? [] };
  const workloads = workloadsOf({ pods, controllers }, NOW_MS);
  const machines = machinesOf(nodes, [], new Map());
  const findings = findingsOf(machines, workloads, told);
  const verdict: Verdict = verdictOf(findings, machines, workloads);
  return { workloads, findings, ...verdict };
}

describe('the summary of the dashboard', () => {
  it('is one sentence when everything is healthy', () => {
    const [web, cart] = [deployment('web', 2, 2), deployment('cart', 1, 1)];
    const well = (scene: Scene): string => look(scene).sentence;
    equal(well({ deployments: [web, cart] }), 'All 2 machines and 2 workloads are healthy.');
    equal(well({ deployments: [web] }), 'All 2 machines and the workload are healthy.');
    equal(well({ nodes: [node('a')] }), 'The machine is healthy, and nothing runs yet.');
    equal(well({ nodes: [] }), 'Nothing runs here yet.');
  });

  it('reports no problem during a start, and names a failing workload with cause and remedy', () => {
    const web = deployment('web', 1, 0);
    const calm = look({ deployments: [web], pods: [podOf('web', starting)] });
    deepEqual([calm.health, calm.sentence], ['busy', 'No problems; web is rolling out.']);

    const broken = look({ deployments: [web], pods: [podOf('web', crashing)] });
    equal(broken.sentence, 'web in shop does not run.');
    const [finding] = broken.findings;
    equal(finding?.why, 'It exited with code 3: no database (4 restarts).');
    equal(finding?.command, 'skein logs web-5d-x -n shop --previous');
  });

  it('ignores failed pods that were replaced, and finished pods of other controllers', () => {
    const web = deployment('web', 1, 1);
    const replaced = look({
      deployments: [web],
      pods: [podOf('web', evicted), podOf('web', ready)],
    });
    deepEqual([replaced.health, replaced.findings], ['well', []]);
    const alone = look({ deployments: [deployment('web', 1, 0)], pods: [podOf('web', evicted)] });
    equal(alone.sentence, 'web in shop does not run.');

    const ownerReferences = [{ kind: 'Workflow', name: 'nightly', uid: '', controller: true }];
    const metadata = { name: 'nightly-1', namespace: 'shop', ownerReferences };
    const done = look({ pods: [{ metadata, status: { phase: 'Succeeded' } }] });
    deepEqual([done.health, done.findings], ['well', []]);
    equal(canDelete(done.workloads[0]!), false);
  });

  it('puts what does not run before what partly does, and counts the rest', () => {
    const { sentence, findings } = look({
      nodes: [node('a'), node('b', 'Unknown')],
      deployments: [deployment('cart', 2, 1), deployment('web', 1, 0)],
      pods: [podOf('cart', unplaced), podOf('web', crashing)],
    });
    equal(sentence, 'The machine b is unavailable, and 2 more problems need attention.');
    deepEqual(
      findings.map(({ title }) => title),
      ['The machine b is unavailable', 'web in shop does not run', 'cart in shop runs 1 of 2 pods'],
    );
    deepEqual(findings[2]?.waiting, { namespace: 'shop', name: 'cart-5d-x' });
  });

  it("includes the doctor's findings, but reports an unavailable machine only once", () => {
    const remedy = 'free some space, or `skein cordon a`';
    const told: readonly DoctorFinding[] = [
      { severity: 'note', sentence: 'no datagrams' },
      { severity: 'fault', peers: ['b'], sentence: 'b does not answer' },
      { severity: 'fault', peers: ['a'], sentence: 'the disk of a is full', remedy },
    ];
    const { findings } = look({ nodes: [node('a'), node('b', 'Unknown')], told });
    deepEqual(
      findings.map(({ title, command }) => [title, command]),
      [
        ['The machine b is unavailable', 'skein peers'],
        ['The disk of a is full', 'skein cordon a'],
        ['No datagrams', undefined],
      ],
    );
  });

  it('shows a silenced problem as a note, with who silenced it', () => {
    const web = deployment('web', 1, 0);
    const { machines, workloads } = {
      machines: machinesOf([node('a'), node('b', 'Unknown')], [], new Map()),
      workloads: workloadsOf(
        { pods: [podOf('web', crashing)], controllers: { Deployment: [web] } },
        NOW_MS,
      ),
    };
    const status = { silencedBy: 'anna: new disk' };
    const silent = [
      { spec: { kind: 'Node', name: 'b' }, status },
      { metadata: { namespace: 'shop' }, spec: { kind: 'Deployment', name: 'web' }, status },
    ];
    const findings = findingsOf(machines, workloads, [], silent);
    deepEqual(
      findings.map(({ health, silencedBy }) => [health, silencedBy]),
      [
        ['note', 'anna: new disk'],
        ['note', 'anna: new disk'],
      ],
    );
    equal(verdictOf(findings, machines, workloads).health, 'well');
  });

  it('forgets a Job that failed long ago, and not one of today', () => {
    const job = (name: string, minutes: number): Controller => ({
      metadata: { name, namespace: 'default' },
      status: {
        conditions: [{ type: 'Failed', status: 'True', lastTransitionTime: ago(minutes) }],
      },
    });
    const { findings } = look({ jobs: [job('old', 60 * 48), job('new', 60)] });
    equal(findings.length, 1);
    match(findings[0]!.title, /^new failed/);
  });
});

describe('the verdict on a lost zone', () => {
  it('is a fault that names the zone, before the workloads that stopped with it', () => {
    const conditions = [{ type: 'ZoneUnreachable', status: 'True', message: 'only in zone paris' }];
    const db = { ...deployment('db', 1, 0), status: { readyReplicas: 0, conditions } };
    const workloads = workloadsOf({ pods: [], controllers: { StatefulSet: [db] } }, NOW_MS);
    const sentence = 'zone paris is unreachable; stopped with it: StatefulSet shop/db';
    const found = findingsOf([], workloads, [
      { check: 'zone unreachable', severity: 'fault', sentence },
    ]);
    deepEqual(
      found.map(({ health, why }) => [health, why]),
      [
        ['fault', 'Stopped with it: StatefulSet shop/db.'],
        ['fault', 'Only in zone paris.'],
      ],
    );
    deepEqual(verdictOf(found, [], workloads), {
      health: 'fault',
      sentence: 'Zone paris is unreachable, and 1 more problem needs attention.',
    });
  });
});
