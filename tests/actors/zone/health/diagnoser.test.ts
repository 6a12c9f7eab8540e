// The diagnoser over the controllers of a simulated zone: chains of causes, their order, and what users may see.

import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { mergeFindings, type FindingStatus } from '../../../../actors/objects/health/finding.ts';
import { diagnoseObjects, type DiagnosisQuery } from '../../../../actors/zone/health/diagnoser.ts';
import { withChecks } from '../../../../actors/zone/health/doctor-findings.ts';
import { findingStatusOf } from '../../../../actors/zone/health/finding-formats.ts';
import { deletionProblems } from '../../../../actors/zone/health/symptoms/deletion-symptoms.ts';
import { podProblems } from '../../../../actors/zone/health/symptoms/pod-symptoms.ts';
import type { Observations, Problem } from '../../../../actors/zone/health/symptoms/symptom.ts';
import { viewOf } from '../../objects/view-of.ts';
import { closestTo } from '../../../../actors/values/spelling.ts';
import { createCluster, testDeployment, testService } from '../replication/cluster.ts';
import { testSources } from './sources.ts';

const MINUTE = 60_000;

async function openZone(seed: number) {
  const isBroken = ({ metadata }: Pod): boolean => metadata!.name!.startsWith('broken');
  const cluster = await createCluster(seed, ['one', 'two', 'three'], { isBroken });
  await cluster.create('Namespace', { metadata: { name: 'default' } });
  const diagnose = async (query: Partial<DiagnosisQuery> = {}) => {
    const { store, objects, simulated } = cluster.eye();
    let found: Awaited<ReturnType<typeof diagnoseObjects>> | undefined;
    const sources = testSources(store, objects.view, simulated.clock);
    void diagnoseObjects(sources, { namespace: '', mayReadLogs: () => true, ...query }).then(
      (all) => (found = all),
    );
    await cluster.until('it is diagnosed', () => found !== undefined);
    return found!;
  };
  const deploy = (name: string, replicas: number, pod: object = {}, container: object = {}) => {
    const deployment = testDeployment(name, replicas);
    const { spec } = deployment.spec!.template;
    Object.assign(spec!, pod, { containers: [{ ...spec!.containers[0], ...container }] });
    return cluster.create('Deployment', deployment);
  };
  const outline = async (query?: Partial<DiagnosisQuery>): Promise<readonly string[]> =>
    (await diagnose(query))
      .map(findingStatusOf)
      .map(({ impact, rule, subject, affects }) =>
        [impact, rule, subject.name, ...affects.map(({ kind, name }) => `${kind}/${name}`)].join(
          ' ',
        ),
      );
  return { cluster, diagnose, deploy, outline };
}

describe('the diagnoser', () => {
  it('finds nothing at any moment of scaling and of a rollout', async () => {
    const { cluster, deploy, outline } = await openZone(1);
    await deploy('web', 2);
    await cluster.create('Service', testService('web'));
    await cluster.run(15 * MINUTE);
    for (const [replicas, version] of [
      [5, 'v1'],
      [5, 'v2'],
      [1, 'v2'],
    ] as const) {
      await cluster.change('Deployment', 'web', (old) => ({
        ...old,
        spec: testDeployment('web', replicas, {}, version).spec!,
      }));
      for (let step = 0; step < 30; step++) {
        assert.deepEqual(await outline(), []);
        await cluster.run(100);
      }
    }
  });

  for (const [reason, rule] of [
    ['Evicted', 'evicted'],
    ['OutOfcpu', 'too-few-pods'],
  ] as const) {
    it(`reports an outage while the replacement of pods that failed with ${reason} is in backoff`, async () => {
      const { cluster, deploy, diagnose, outline } = await openZone(1);
      const running = (): Pod | undefined =>
        cluster
          .eye()
          .objects.view.list('Pod')
          .find(({ status }) => status?.phase === 'Running');
      await deploy('web', 1);
      for (let round = 0; round < 5; round++) {
        await cluster.until('a pod runs', () => running() !== undefined);
        const status = { phase: 'Failed', reason, message: 'not enough of it' };
        await cluster.change('Pod', running()!.metadata!.name!, (old) => ({ ...old, status }));
        await cluster.run(1_000);
      }
      assert.deepEqual(await outline(), [`outage ${rule} web`]);
      assert.match(JSON.stringify((await diagnose()).map(findingStatusOf)), /not enough of it/);
      await cluster.run(MINUTE);
      assert.deepEqual(await outline(), reason === 'Evicted' ? ['risk evicted web'] : []);
    });
  }

  it('warns while running pods need a Secret that does not exist, but not of an optional one', async () => {
    const { cluster, deploy, outline } = await openZone(1);
    await deploy('web', 1, {}, { envFrom: [{ secretRef: { name: 'keys' } }] });
    await deploy('blog', 1, {}, { envFrom: [{ secretRef: { name: 'keys', optional: true } }] });
    await cluster.run(5 * MINUTE);
    assert.deepEqual(await outline(), ['risk missing-configuration web']);
    await cluster.create('Secret', { metadata: { namespace: 'default', name: 'keys' } });
    assert.deepEqual(await outline(), []);
  });

  it('names the finalizer that holds a deleted object, and the pod that uses a deleted claim', () => {
    const metadata = {
      namespace: 'default',
      name: 'data',
      deletionTimestamp: '2026-01-01T00:00:00Z',
      finalizers: ['example.org/hold'],
    };
    const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }];
    const user = {
      metadata: { namespace: 'default', name: 'user' },
      spec: { containers: [], volumes },
    };
    const seen = { view: viewOf([{ kind: 'Pod', object: user }]) } as Observations;
    assert.deepEqual(
      ['PersistentVolumeClaim', 'Service'].flatMap((kind) =>
        deletionProblems(kind, { metadata }, seen).map(({ why }) => why),
      ),
      ['it is still used by pod user', 'it waits for the finalizer example.org/hold'],
    );
    const volume = { metadata: { name: 'v1' }, spec: { persistentVolumeReclaimPolicy: 'Delete' } };
    const view = viewOf([
      { kind: 'Pod', object: user },
      { kind: 'PersistentVolume', object: volume },
    ]);
    const claim = { metadata, spec: { volumeName: 'v1' } };
    const [erased] = deletionProblems('PersistentVolumeClaim', claim, { view } as Observations);
    assert.match(erased!.why!, /its volume is deleted/);
    assert.match(erased!.remedies[0]!.command!, /v1 .*Retain/);
  });

  it('blames a lost machine for what is pinned to it, puts it first, and leaves other faults their own causes', async () => {
    const { cluster, deploy, diagnose, outline } = await openZone(2);
    await cluster.change('Node', 'three', (old) => ({
      ...old,
      metadata: { ...old.metadata, labels: { disk: 'ssd' } },
    }));
    await deploy('db', 1, { nodeSelector: { disk: 'ssd' } });
    await cluster.create('Service', testService('db'));
    const huge = { resources: { requests: { memory: '200Ti' } } };
    await deploy('older', 1, {}, huge);
    await cluster.run(15 * MINUTE);
    cluster.setMember('three', 'dead');
    await cluster.run(MINUTE);
    assert.deepEqual(await outline(), [
      'outage machine-lost three Deployment/db Service/db',
      'outage no-room older',
    ]);
    await deploy('newer', 1, {}, huge);
    await cluster.run(MINUTE);
    assert.deepEqual(
      await outline({ about: { kind: 'Deployment', namespace: 'default', name: 'newer' } }),
      ['outage no-room newer'],
    );
    assert.deepEqual(await outline({ namespace: 'other' }), []);

    const check = { severity: 'fault', peers: ['three'] } as const;
    const listed = withChecks(await diagnose(), [
      { ...check, check: 'answers', sentence: 'three is dead' },
      { ...check, check: 'margin', sentence: 'no margin' },
      { ...check, check: 'clocks', peers: ['one'], sentence: 'one is late' },
      { ...check, check: 'quorum', sentence: 'no quorum' },
    ]).map(findingStatusOf);
    assert.deepEqual(
      listed.map(({ rule }) => rule),
      ['quorum', 'no-room', 'machine-lost', 'no-room', 'clocks'],
    );
    assert.equal(listed[2]!.affects.at(-1)!.text, 'No margin');
  });

  it('keeps the probe failure of a pod that was unready long before its machine was lost', () => {
    const condition = (status: string, time: string) => [
      { type: 'Ready', status, lastTransitionTime: `2026-01-01T${time}:00Z` },
    ];
    const rulesOf = (unreadySince: string): readonly string[] => {
      const metadata = { namespace: 'default', name: 'web', uid: 'web' };
      const container = { name: 'main', readinessProbe: { tcpSocket: { port: 80 } } };
      const state = { running: { startedAt: '2026-01-01T00:00:00Z' } };
      const pod = {
        metadata,
        spec: { nodeName: 'three', containers: [container] },
        status: {
          phase: 'Running',
          conditions: condition('False', unreadySince),
          containerStatuses: [
            { name: 'main', ready: false, restartCount: 0, image: '', imageID: '', state },
          ],
        },
      };
      const event = {
        metadata: { namespace: 'default', name: 'probe' },
        involvedObject: { uid: 'web', fieldPath: 'spec.containers{main}' },
        reason: 'Unhealthy',
        message: 'Readiness probe failed',
      };
      const node = {
        metadata: { name: 'three' },
        status: { conditions: condition('Unknown', '00:30') },
      };
      const view = { ...viewOf([{ kind: 'Node', object: node }]), eventsAbout: () => [event] };
      const seen = { view, nowMs: Date.parse('2026-01-01T00:31:00Z') } as unknown as Observations;
      return podProblems({ kind: 'Pod', ...metadata }, pod, seen).map(({ rule }) => rule);
    };
    assert.deepEqual(rulesOf('00:00'), ['probe-failing', 'too-few-pods']);
    assert.deepEqual(rulesOf('00:30'), ['too-few-pods']);
  });

  const problemsOf = (status: object, nodeReadySince: string): readonly Problem[] => {
    const metadata = { namespace: 'default', name: 'web', uid: 'web' };
    const main = { name: 'main', ready: true, restartCount: 2, image: '', imageID: '', ...status };
    const pod = {
      metadata,
      spec: { nodeName: 'one', containers: [{ name: 'main', image: 'shop-web' }] },
      status: { phase: 'Running', containerStatuses: [main] },
    };
    const ready = { type: 'Ready', status: 'True', lastTransitionTime: nodeReadySince };
    const node = { metadata: { name: 'one' }, status: { conditions: [ready] } };
    const view = { ...viewOf([{ kind: 'Node', object: node }]), eventsAbout: () => [] };
    const seen = { view, nowMs: Date.parse('2026-01-01T00:31:00Z') } as unknown as Observations;
    return podProblems({ kind: 'Pod', ...metadata }, pod, seen);
  };

  it('does not take the shutdown of a machine for a crash of its containers', () => {
    const terminated = {
      exitCode: 143,
      startedAt: '2026-01-01T00:29:00Z',
      finishedAt: '2026-01-01T00:30:00Z',
    };
    const status = {
      state: { running: { startedAt: '2026-01-01T00:30:50Z' } },
      lastState: { terminated },
    };
    const crashes = (nodeReadySince: string): boolean =>
      problemsOf(status, nodeReadySince).some(({ why }) => why?.includes('143'));
    assert.deepEqual(['2026-01-01T00:30:45Z', '2026-01-01T00:00:00Z'].map(crashes), [false, true]);
  });

  it('advises a deployment for a built image that no machine has', () => {
    const message = 'image shop-web was loaded from a file, and no machine can serve it now';
    const status = { ready: false, state: { waiting: { reason: 'ErrImagePull', message } } };
    const remedies = problemsOf(status, '2026-01-01T00:00:00Z')[0]?.remedies;
    assert.match(JSON.stringify(remedies), /^\[\{"text":"Run `skein deploy` again[^}]*\}\]$/);
  });

  it('tells of a starting pod only if asked about it, and of a pod that stays unready in any case', async () => {
    const { cluster, deploy, outline } = await openZone(3);
    await deploy('broken', 2);
    await cluster.create('Service', testService('broken'));
    await cluster.run(10_000);
    const about = { kind: 'Service', namespace: 'default', name: 'broken' };
    const expected = ['outage too-few-pods broken Service/broken'];
    assert.deepEqual(await outline(), []);
    assert.deepEqual(await outline({ about, includesNormal: true }), expected);
    await cluster.run(4 * MINUTE);
    assert.deepEqual(await outline(), expected);
  });

  it('quotes log lines only to users who may read them', async () => {
    const { cluster, diagnose } = await openZone(4);
    const main = { name: 'main', image: '', imageID: '', ready: false, restartCount: 0 };
    await cluster.create('Pod', {
      metadata: { name: 'once', namespace: 'default', uid: 'once' },
      spec: { nodeName: 'absent', containers: [{ name: 'main' }] },
      status: {
        phase: 'Failed',
        containerStatuses: [{ ...main, state: { terminated: { exitCode: 3 } } }],
      },
    });
    assert.equal((await diagnose())[0]!.evidence![0]!.lines[0], 'first');
    assert.deepEqual((await diagnose({ mayReadLogs: () => false }))[0]!.evidence, []);
  });

  it('says that nothing serves an unknown URL', async () => {
    const { outline } = await openZone(5);
    assert.deepEqual(await outline({ about: new URL('https://absent.test/') }), [
      'outage no-route absent.test',
    ]);
  });
});

describe('the findings of several zones', () => {
  const finding = (name: string, impact: FindingStatus['impact'], rule = 'crashing') => ({
    metadata: { name },
    status: {
      subject: { kind: 'Deployment', namespace: 'shop', name },
      rule,
      impact,
      title: name,
      evidence: [],
      affects: [],
      remedies: [],
    },
  });

  it('are ordered as one list, in which a fault appears once', () => {
    const [web, db, worse] = [
      finding('web', 'risk'),
      finding('db', 'degraded'),
      finding('web', 'outage'),
    ];
    assert.deepEqual(mergeFindings([web, db, worse, finding('url', 'outage', 'no-route')]), [
      worse,
      db,
    ]);
  });
});

describe('a suggested name', () => {
  it('differs by a typing error, and has no rival', () => {
    const suggest = (wanted: string, ...names: string[]) =>
      closestTo(wanted, names, (name) => name);
    assert.deepEqual(
      [suggest('webb', 'db', 'web'), suggest('cart', 'shop'), suggest('web3', 'web1', 'web2')],
      ['web', undefined, undefined],
    );
  });
});
