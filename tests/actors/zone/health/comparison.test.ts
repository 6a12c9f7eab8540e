// What the diagnoser says about a site that worked until a moment ago, from its metrics, its logs and its history.

import assert from 'node:assert/strict';
import type { PodStatus } from 'kubernetes-types/core/v1.d.ts';
import type { Finding } from '../../../../actors/objects/health/finding.ts';
import { historyRecords } from '../../../../actors/objects/history/change-history.ts';
import type { RecordedChange } from '../../../../actors/objects/history/change.ts';
import type { StoredSeries } from '../../../../actors/promql/leaf.ts';
import type { SearchLogs } from '../../../../actors/zone/health/comparison/comparison-readings.ts';
import { diagnoseObjects, type DiagnosisQuery } from '../../../../actors/zone/health/diagnoser.ts';
import { remediesOf } from '../../../../actors/zone/health/explanation.ts';
import { checkResultOf } from '../../../../actors/zone/health/finding-formats.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';
import { MemorySource, series } from '../../promql/memory-source.ts';
import { createCluster, testDeployment, testService } from '../replication/cluster.ts';
import { testSources } from './sources.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { replicaDifference } from '../../../../actors/zone/health/comparison/differences.ts';
import { changesBefore } from '../../../../actors/zone/health/comparison/changes-before.ts';
import { neighbourhoodOf } from '../../../../actors/zone/health/comparison/neighbourhood.ts';
import { undoRemedy } from '../../../../actors/zone/health/comparison/undo.ts';
import type { Observations } from '../../../../actors/zone/health/symptoms/symptom.ts';

/** The fault began so many seconds ago. All other times are in seconds from its onset. */
const AGE = 125;
const PAST = -600;

/** How often something happens in a second, before and after the onset. */
type Rates = readonly [before: number, after: number];

interface Story {
  /** By status class, or `abandoned`. */
  readonly requests?: Readonly<Record<string, Rates>>;
  /** Responses take this long after the onset, and 20 ms before. */
  readonly seconds?: number;
  readonly counters?: (
    pods: readonly string[],
  ) => readonly (readonly [Readonly<Record<string, string>>, Rates])[];
  /** By workload: its line before and after the onset, which come every two seconds. */
  readonly logs?: Readonly<Record<string, readonly [string | undefined, string | undefined]>>;
  /** The lines before the onset are of pods that are gone. */
  readonly hasReplacedPods?: boolean;
  readonly failedPath?: string;
  /** Replaces the search of the logs and the source of the metrics. */
  readonly answer?: () => Promise<never>;
  readonly changes?: readonly (readonly [atSeconds: number, change: Partial<RecordedChange>])[];
}

const FAILING = { '2xx': [1, 0], '5xx': [0, 1] } as const;
const changed = (
  name: string,
  field: string,
  before?: string,
  after?: string,
): Partial<RecordedChange> => ({
  name,
  fields: [{ field, before, after }],
});
const MEMORY = changed('web', 'main.resources.limits.memory', '128Mi', '16Mi');

describe('the comparison of before and after', () => {
  let cluster: Awaited<ReturnType<typeof createCluster>>;
  let pods: readonly string[];

  before(async () => {
    cluster = await createCluster(1, ['one', 'two', 'three']);
    await cluster.create('Namespace', { metadata: { name: 'default', uid: 'default' } });
    for (const [name, replicas] of [
      ['web', 3],
      ['api', 1],
      ['blog', 1],
      ['worker', 1],
    ] as const) {
      const deployment = testDeployment(name, replicas);
      const [main] = deployment.spec!.template.spec!.containers;
      Object.assign(
        main!,
        { resources: { limits: { memory: '16Mi' } } },
        ['web', 'api'].includes(name) && {
          envFrom: [{ secretRef: { name: 'keys', optional: true } }],
        },
        ['web', 'worker'].includes(name) && {
          args: ['--backend=http://api/', '--cache=cache:6379'],
        },
      );
      await cluster.create('Deployment', deployment);
      const service = testService(name);
      // As in a Compose project, where only the web server publishes a port.
      if (name !== 'web') Object.assign(service.spec!, { clusterIP: 'None', ports: [] });
      await cluster.create('Service', service);
    }
    await cluster.run(30 * 60_000);
    pods = cluster
      .pods()
      .map(({ metadata }) => metadata!.name!)
      .filter((name) => name.startsWith('web-'));
  });

  function metricsOf(
    { requests = {}, seconds = 0.02, counters }: Story,
    onset: number,
  ): readonly StoredSeries[] {
    const times = Array.from({ length: 25 }, (_, index) => PAST + 30 * index);
    const counter = (
      labels: Readonly<Record<string, string>>,
      [before, after]: Rates,
    ): StoredSeries =>
      series(
        { namespace: 'default', ...labels },
        times.map((at) => [
          onset + at,
          before * (Math.min(at, 0) - PAST) + after * Math.max(at, 0),
        ]),
      );
    const ofWeb = (name: string, rates: Rates, labels: object = {}): StoredSeries =>
      counter({ __name__: `skein_ingress_${name}`, service: 'web', ...labels }, rates);
    const { abandoned = [0, 0] as const, ...classes } = requests;
    const [before, after] = [0, 1].map((part) =>
      Object.values(classes).reduce((sum, rates) => sum + rates[part]!, -abandoned[part as 0 | 1]),
    ) as [number, number];
    return [
      ...Object.entries(classes).map(([code, rates]) => ofWeb('requests_total', rates, { code })),
      ofWeb('abandoned_requests_total', abandoned),
      ofWeb('response_duration_seconds_count', [before, after]),
      ...[0.025, 0.1, 0.25, 0.5, 1, 2.5, 5, 10].map((le) =>
        ofWeb('response_duration_seconds_bucket', [before, seconds <= le ? after : 0], {
          le: String(le),
        }),
      ),
      ...(counters?.(pods) ?? []).map(([labels, rates]) => counter(labels, rates)),
    ];
  }

  const logsOf =
    (
      { logs = {}, failedPath = '/', requests = {}, hasReplacedPods }: Story,
      onsetMs: number,
    ): SearchLogs =>
    async ({ what, owner, sinceMs = 0, untilMs = Infinity }) => {
      const failure = requests['5xx'] && `GET ${failedPath} 500 after 0.0 s: answered by pod web-1`;
      const [before, after] =
        what === 'requests' ? [undefined, failure] : (logs[owner?.name ?? ''] ?? []);
      const pod =
        cluster.pods().find(({ metadata }) => metadata!.name!.startsWith(`${owner?.name}-`))
          ?.metadata!.name ?? '';
      return Array.from({ length: (AGE - PAST) / 2 }, (_, index) => PAST + 2 * index)
        .flatMap((at) => {
          const text = (at < 0 ? before : after)?.replace('#', String(at - PAST));
          return text === undefined
            ? []
            : {
                atMs: onsetMs + 1_000 * at,
                pod: at < 0 && hasReplacedPods ? `${owner?.name}-old` : pod,
                container: 'main',
                text,
              };
        })
        .filter(({ atMs }) => atMs >= sinceMs && atMs < untilMs);
    };

  async function historyOf(
    onsetMs: number,
    timed: Story['changes'] = [],
  ): Promise<Observations['records']> {
    const history = createMemoryStore();
    const changes = timed.toReversed().map(([at, change]): RecordedChange => ({
      time: new Date(onsetMs + 1_000 * at).toISOString(),
      user: 'user:anna',
      action: 'changed',
      kind: 'Deployment',
      name: '',
      fields: [],
      moreFields: 0,
      ...change,
    }));
    const namespaceUid = cluster.eye().objects.view.get('Namespace', '', 'default')!.metadata.uid;
    await history.transact({
      compare: [],
      success: [historyRecords.at('default').put({ namespaceUid, changes })],
    });
    return history.view;
  }

  async function diagnose(
    story: Story,
    query: Partial<DiagnosisQuery> = {},
  ): Promise<readonly Finding[]> {
    const { store, objects, simulated } = cluster.eye();
    const onsetMs = simulated.clock.wallMs() - 1_000 * AGE;
    const records = await historyOf(onsetMs, story.changes);
    // The Ingress only makes the diagnoser read the proxies' metrics.
    const view = {
      ...objects.view,
      count: (kind: 'Ingress') => (kind === 'Ingress' ? 1 : objects.view.count(kind)),
    };
    const metrics = new MemorySource(metricsOf(story, onsetMs / 1_000));
    const sources = testSources(
      store,
      view as typeof objects.view,
      simulated.clock,
      story.answer ? { answer: story.answer } : metrics,
      story.answer ?? logsOf(story, onsetMs),
    );
    const reader = { mayReadLogs: () => true, mayList: () => true };
    let found: readonly Finding[] | undefined;
    void diagnoseObjects(
      { ...sources, records },
      { namespace: 'default', searchesLogs: true, ...reader, ...query },
    ).then((all) => (found = all));
    await cluster.until('it is diagnosed', () => found !== undefined);
    return found!;
  }

  async function linesOf(
    story: Story,
    query?: Partial<DiagnosisQuery>,
  ): Promise<readonly string[]> {
    const findings = await diagnose(story, query);
    assert.equal(findings.length, 1, JSON.stringify(findings.map(({ title }) => title)));
    const [{ impact, title, why, observations = [], remedies }] = findings as [Finding];
    return [`${impact}: ${title}`, ...(why ? [why] : []), ...observations, remedies[0]?.text ?? ''];
  }

  const KILLED: Story = {
    requests: FAILING,
    logs: { web: ['GET / 200 # ms', 'Killed'] },
    counters: ([pod]) => [
      [
        { __name__: 'container_oom_events_total', job: 'kubelet', pod: pod!, container: 'main' },
        [0, 1],
      ],
    ],
    changes: [
      [-500, changed('web', 'main.env.COLOUR', 'red', 'blue')],
      [-32, MEMORY],
      [-10, changed('blog', 'main.image', 'blog:1', 'blog:2')],
      [-5, changed('web', 'replicas', '2', '3')],
      [70, changed('web', 'main.env.DEBUG', undefined, '1')],
    ],
  };

  it('suspects a shared Secret that only a dependency has read again', async () => {
    const startedAt = new Date(cluster.eye().simulated.clock.wallMs() - 1_000 * AGE).toISOString();
    const api = cluster.pods().find(({ metadata }) => metadata!.name!.startsWith('api-'))!;
    const setStatuses = (
      containerStatuses: PodStatus['containerStatuses'] = [],
    ): Promise<unknown> =>
      cluster.change('Pod', api.metadata!.name!, (pod) => ({
        ...pod,
        status: { ...pod.status, containerStatuses },
      }));
    const running = { name: 'main', image: '', imageID: '', ready: true, restartCount: 0 };
    await setStatuses([{ ...running, state: { running: { startedAt } } }]);
    const lines = await linesOf({
      requests: FAILING,
      changes: [
        [-28, changed('web', 'main.env.FEATURE', undefined, 'on')],
        [-2, { ...changed('keys', 'key TOKEN'), kind: 'Secret' }],
      ],
    });
    await setStatuses(api.status!.containerStatuses);
    assert.equal(lines[1], '2 s before, anna changed Secret keys: key TOKEN');
    assert.match(lines.at(-1)!, /Secret keys/);
  });

  it('prefers the change of a setting of which a new log line has a word', async () => {
    const lines = await linesOf({
      requests: FAILING,
      logs: { api: ['GET / 200', 'The password is not valid.'] },
      changes: [
        [-10, changed('api', 'main.env.DB_PASSWORD', 'a', 'b')],
        [-8, changed('web', 'main.env.COLOUR', 'red', 'blue')],
      ],
    });
    assert.match(lines[1]!, /changed api: variable DB_PASSWORD/);
  });

  it("prefers a dependency's later change if that dependency keeps logging a new line", async () => {
    const firstFor = async (line: string): Promise<string> => {
      const changes = [
        [-12, changed('web', 'main.env.COLOUR', 'red', 'blue')],
        [-1, changed('api', 'main.env.MODE', 'a', 'b')],
      ] as const;
      return (
        await linesOf({ requests: FAILING, logs: { api: ['GET / 200', line] }, changes })
      )[1]!;
    };
    assert.match(await firstFor('Unknown option'), /changed api/);
    assert.match(await firstFor('GET / 200'), /changed web/);
  });

  it('suspects a surge of the replicas of another client of a dependency', async () => {
    const firstFor = async (replicas: string): Promise<string> => {
      const changes = [
        [-30, changed('api', 'main.env.COLOUR', 'red', 'blue')],
        [-28, changed('worker', 'replicas', '1', replicas)],
      ] as const;
      return (await linesOf({ requests: { '2xx': [1, 1] }, seconds: 8, changes }))[1]!;
    };
    assert.match(await firstFor('1000'), /changed worker: replicas 1 → 1000/);
    assert.match(await firstFor('3'), /changed api/);
  });

  it('puts an undo before a workaround if the cause names the changed object', () => {
    const edit = { kind: 'NetworkPolicy', namespace: 'shop', name: 'db' };
    const firstFor = (why: string): string =>
      remediesOf(
        { why, remedies: [{ text: 'Add a policy' }] },
        { remedies: [{ text: 'Undo', edit }], hasCause: false },
      )[0]!.text;
    assert.equal(firstFor('networkpolicy shop/db keeps the proxies out'), 'Undo');
    assert.equal(firstFor('networkpolicy shop/db-2 keeps the proxies out'), 'Add a policy');
    const service = { ...edit, kind: 'Service' };
    const [first] = remediesOf(
      {
        why: 'it names db:80, but Service db has only the port 81',
        remedies: [{ text: 'Use 81', edit: { ...edit, kind: 'Deployment' } }],
      },
      { remedies: [{ text: 'Undo', edit: service }], hasCause: false },
    );
    assert.equal(first!.text, 'Undo');
  });

  it('suspects the deletion of what a workload still names, and brings that back first', async () => {
    const linesAfterDeleting = (name: string): Promise<readonly string[]> =>
      linesOf({
        requests: FAILING,
        logs: { web: ['GET / 200', 'getaddrinfo ENOTFOUND cache'] },
        changes: [
          [-8, changed('web', 'main.env.COLOUR', 'red', 'blue')],
          [-1, { kind: 'Service', name, action: 'deleted' }],
        ],
      });
    const lines = await linesAfterDeleting('cache');
    assert.match(lines[1]!, /no such Service/);
    assert.equal(lines[2], '1 s before, anna deleted Service cache');
    assert.equal(lines.at(-1), 'Bring Service cache back: apply its manifest again');
    assert.match((await linesAfterDeleting('mail'))[2]!, /changed web/);
  });

  it('brings a deleted claim back with its data', () => {
    const change = { kind: 'PersistentVolumeClaim', name: 'data', action: 'deleted', fields: [] };
    const { view } = cluster.eye().objects;
    const remedy = undoRemedy({ ...change, time: '', user: '', moreFields: 0 } as RecordedChange, {
      namespace: 'shop',
      later: [],
      restarts: undefined,
      view,
    });
    assert.equal(remedy?.command, 'skein volumes undelete data -n shop');
  });

  it('prefers the change of an object that a known cause names, unless it is harmless', async () => {
    const { objects, simulated } = cluster.eye();
    const nowMs = simulated.clock.wallMs();
    const firstFor = async (field: string, cause: string): Promise<string> => {
      const records = await historyOf(nowMs, [
        [-15, changed('web', 'main.env.COLOUR', 'red', 'blue')],
        [-1, { ...changed('api', field, '80', '81'), kind: 'NetworkPolicy' }],
      ]);
      const seen = {
        view: objects.view,
        records,
        nowMs,
        routes: () => ({ hosts: [] }),
      } as unknown as Observations;
      const web = { kind: 'Deployment', namespace: 'default', name: 'web' };
      return changesBefore({
        namespace: 'default',
        neighbourhood: neighbourhoodOf([web], seen, () => true),
        troubled: neighbourhoodOf([], seen, () => true),
        onset: { earliestMs: nowMs, latestMs: nowMs },
        isOngoing: false,
        others: [],
        newLines: [],
        causes: [cause],
        mayList: () => true,
        hidesValues: false,
        seen,
      })[0]!.text;
    };
    const [port, cause] = ['ingress.0.ports.0.port', 'networkpolicy default/api keeps it out'];
    assert.match(await firstFor(port, cause), /NetworkPolicy api/);
    assert.match(await firstFor('annotations.owner', cause), /changed web/);
    assert.match(await firstFor(port, 'networkpolicy default/db keeps it out'), /changed web/);
  });

  it('names the change, the limit and the new line, and passes over harmless and later changes', async () => {
    const lines = await linesOf(KILLED);
    assert.deepEqual(lines.slice(0, 2), [
      'outage: Service default/web fails 100 % of its requests',
      '32 s before, anna changed web: limits.memory 128Mi → 16Mi',
    ]);
    assert.match(
      lines[2]!,
      /^Since then web is at its memory limit of 16Mi, and 1\d\d processes were killed$/,
    );
    assert.equal(lines[3], 'New in the log of web: "Killed" (62 times)');
    assert.match(lines.at(-1)!, /^Undo that change of .*web/);
    assert.doesNotMatch(lines.join(), /DEBUG|COLOUR|because/);
  });

  it('offers no undo of a change that was undone', async () => {
    const restored = changed('web', 'main.resources.limits.memory', '16Mi', '128Mi');
    const lines = await linesOf({
      ...KILLED,
      changes: [
        [-32, MEMORY],
        [60, restored],
      ],
    });
    assert.match(lines.join('\n'), /128Mi → 16Mi \(undone since\)/);
    assert.doesNotMatch(lines.at(-1)!, /Undo/);
  });

  it('tells the undoing of a Compose variable, which has no values, from its redoing', async () => {
    const variable = (before: string, after: string): Partial<RecordedChange> => ({
      name: 'web',
      project: 'shop',
      fields: [{ field: 'variable DB', sources: { before, after } }],
    });
    const [broken, repaired] = [variable('good', 'bad'), variable('bad', 'good')];
    const textOf = async (...changes: NonNullable<Story['changes']>): Promise<string> =>
      (await linesOf({ requests: FAILING, changes })).join('\n');
    const undone = await textOf([-20, broken], [-5, repaired]);
    assert.match(undone, /variable DB \(undone since\)/);
    assert.match(undone, /variable DB \(undoing an earlier change\)/);
    assert.doesNotMatch(undone, /Undo that/);
    assert.match(
      await textOf([-300, broken], [-200, repaired], [-5, broken]),
      /5 s before, anna changed web: variable DB\n[^]*Undo that .* the Compose file, correct that too$/,
    );
  });

  it('mentions a change that nothing links to the fault only if it came just before', async () => {
    const textOf = async (at: number): Promise<string> =>
      (
        await linesOf({
          requests: FAILING,
          changes: [[at, changed('blog', 'main.image', '1', '2')]],
        })
      ).join();
    assert.match(await textOf(-30), /changed blog/);
    assert.doesNotMatch(await textOf(-200), /changed blog/);
  });

  it('gives the workload, and the doctor, the verdict and the cause of its Service', async () => {
    const about = (name: string) => ({ about: { kind: 'Deployment', namespace: 'default', name } });
    assert.deepEqual(await linesOf(KILLED, about('web')), await linesOf(KILLED));
    assert.deepEqual(await diagnose(KILLED, about('blog')), []);
    assert.match(
      checkResultOf((await diagnose(KILLED))[0]!).sentence,
      /100 % of its requests: 32 s before, anna changed web/,
    );
  });

  it('shows neither changes nor logs to a user who may not read them, and no value to a receiver', async () => {
    const story = {
      ...KILLED,
      changes: [[-5, changed('web', 'main.env.TOKEN', 'old-value', 'new-value')]] as const,
    };
    const text = async (query: Partial<DiagnosisQuery>): Promise<string> =>
      JSON.stringify(await diagnose(story, query));
    assert.match(await text({}), /variable TOKEN old-value → new-value/);
    assert.doesNotMatch(
      await text({ mayList: () => false, mayReadLogs: () => false }),
      /anna|TOKEN|Killed/,
    );
    const sent = await text({ hidesValues: true });
    assert.match(sent, /anna changed web: variable TOKEN"/);
    assert.doesNotMatch(sent, /-value/);
  });

  it('finds a slow site, and the change of the API that only its arguments name', async () => {
    const changes = [
      [-8, changed('api', 'main.env.PAUSE', '0', '8')],
      [-6, changed('blog', 'main.env.PAUSE', '0', '8')],
    ] as const;
    const lines = await linesOf({ requests: { '2xx': [1, 1] }, seconds: 8, changes });
    assert.match(
      lines[0]!,
      /^degraded: .* takes over 5 s for 100 % of its requests; most took under 25 ms before$/,
    );
    assert.match(lines[1]!, /anna changed api: variable PAUSE 0 → 8$/);
  });

  it('shows the fault of its user for an object that has none itself', async () => {
    const titlesFor = async (story: Story, kind: string, name: string, includesUsers = true) =>
      (await diagnose(story, { about: { kind, namespace: 'default', name }, includesUsers })).map(
        ({ title }) => title,
      );
    const outage = await titlesFor({ requests: FAILING }, 'Deployment', 'web');
    assert.equal(outage.length, 1);
    assert.deepEqual(await titlesFor({ requests: FAILING }, 'Deployment', 'api'), outage);
    assert.deepEqual(await titlesFor({ requests: FAILING }, 'Secret', 'keys'), outage);
    assert.deepEqual(await titlesFor({ requests: FAILING }, 'Deployment', 'blog'), []);
    assert.deepEqual(await titlesFor({ requests: FAILING }, 'Deployment', 'api', false), []);
    const stuck: Story = { logs: { api: ['job # done', 'The queue is sealed.'] } };
    assert.match((await titlesFor(stuck, 'Secret', 'keys')).join(), /api no longer logs/);
    assert.deepEqual(await titlesFor(stuck, 'Deployment', 'blog'), []);
  });

  for (const [how, answer] of Object.entries<Story['answer']>({
    'do not arrive': () => new Promise(() => {}),
    'cannot be read': () => Promise.reject(new Error('no link')),
  })) {
    it(`notes that a fault may be missing if logs and metrics ${how}`, async () => {
      const [note] = await linesOf({ ...KILLED, answer: answer! });
      assert.match(
        note!,
        /^note: .* not examined: the metrics of requests; the logs of Deployment .* and 1 more$/,
      );
    });
  }

  it('finds visitors who give up, and successes that have become client errors', async () => {
    const [gaveUp] = await linesOf({
      requests: { '2xx': [1, 0], '4xx': [0, 1], abandoned: [0, 1] },
    });
    assert.match(
      gaveUp!,
      /^outage: .* does not answer 100 % of its requests before the visitor gives up$/,
    );
    const [refused] = await linesOf({ requests: { '2xx': [1, 0], '4xx': [0, 1] } });
    assert.match(refused!, /^degraded: .* answers 100 % of its requests with 4xx/);
  });

  const ONE_BAD_REPLICA: Story = {
    requests: { '2xx': [3, 2], '5xx': [0, 1] },
    counters: (all) =>
      all.flatMap((pod, index) => [
        [
          { __name__: 'skein_ingress_pod_responses_total', service: 'web', target_pod: pod },
          [1, 1],
        ],
        [
          { __name__: 'skein_ingress_pod_errors_total', service: 'web', target_pod: pod },
          [0, index === 2 ? 1 : 0],
        ],
      ]),
    changes: [[-10, changed('web', 'main.env.COLOUR', 'red', 'blue')]],
  };

  it('names the replica that differs, and offers no undo that it rules out', async () => {
    const lines = await linesOf(ONE_BAD_REPLICA);
    assert.match(
      lines[1]!,
      new RegExp(`^Pod ${pods[2]} on \\w+ fails 100 % of its requests, and the others 0 %$`),
    );
    assert.equal(lines.at(-1), 'Replace that pod');
  });

  it('still names the change if that replica may only be the one that gets the failing path', async () => {
    const lines = await linesOf({ ...ONE_BAD_REPLICA, failedPath: '/checkout/' });
    assert.match(lines[1]!, /COLOUR/);
    assert.match(lines[2]!, /^Pod .* fails 100 % of its requests/);
    assert.match(lines.at(-1)!, /^Undo that change/);
  });

  it('blames no replica for failing later than the others', () => {
    const replicas = cluster
      .pods()
      .filter(({ metadata }) => pods.includes(metadata!.name!))
      .map((pod, index) => ({
        pod: pod as Stored<'Pod'>,
        workload: { kind: 'Deployment', namespace: 'default', name: 'web' },
        responses: 20,
        errors: 20,
        unanswered: 0,
        seconds: index === 0 ? 100 : 1,
      }));
    assert.deepEqual(replicaDifference(replicas), []);
    assert.equal(replicaDifference(replicas.map((one) => ({ ...one, errors: 0 }))).length, 1);
  });

  it('names the one path that fails, although that is a small share', async () => {
    const lines = await linesOf({
      requests: { '2xx': [20, 19], '5xx': [0, 1] },
      failedPath: '/checkout/',
    });
    assert.deepEqual(lines.slice(0, 2), [
      'degraded: Service default/web fails 5 % of its requests',
      'All failed requests are for /checkout/',
    ]);
  });

  it('finds a worker that repeats a new line in place of its work, or falls silent', async () => {
    assert.deepEqual(
      (await linesOf({ logs: { worker: ['job # done', 'The queue is sealed.'] } })).slice(0, 3),
      [
        'degraded: Deployment default/worker no longer logs its usual work, and repeats a new line',
        'New in the log of worker: "The queue is sealed." (62 times)',
        'No longer in the log of worker: "job 598 done" (it came every 2 s)',
      ],
    );
    assert.match(
      (await linesOf({ logs: { worker: ['job # ended: ok', 'job # ended: lost'] } }))[1]!,
      /ended: lost/,
    );
    assert.match((await linesOf({ logs: { worker: ['job # done', undefined] } }))[0]!, /^risk: /);
  });

  for (const [name, story] of Object.entries<Story>({
    'a new image that words its work differently': {
      logs: { worker: ['job # done', 'Finished a task.'] },
      hasReplacedPods: true,
    },
    'a busy hour': { requests: { '2xx': [1, 20] }, seconds: 0.2 },
    'a scanner': { requests: { '2xx': [1, 1], '4xx': [0, 5] } },
    'visitors who have always given up': {
      requests: { '2xx': [2, 2], '4xx': [1, 1], abandoned: [1, 1] },
    },
    'a site with a few errors all the time': { requests: { '2xx': [20, 20], '5xx': [1, 1] } },
    'the night': {
      requests: { '2xx': [1, 0] },
      logs: { web: ['GET / 200', undefined], api: ['GET / 200', undefined] },
    },
    'a log whose numbers change': { logs: { worker: ['job # done', 'job 0x# done'] } },
  })) {
    it(`finds nothing in ${name}`, async () => {
      assert.deepEqual(await diagnose({ ...story, changes: [[-5, MEMORY]] }), []);
    });
  }

  it('blames no change of a workload for the certificate in front of it', async () => {
    const backend = { service: { name: 'web', port: { number: 80 } } };
    await cluster.create('IngressClass', {
      metadata: { name: 'skein' },
      spec: { controller: 'skein.dev/ingress' },
    });
    await cluster.create('Ingress', {
      metadata: { name: 'web', namespace: 'default' },
      spec: {
        tls: [{ hosts: ['shop.test'], secretName: 'absent' }],
        rules: [
          { host: 'shop.test', http: { paths: [{ path: '/', pathType: 'Prefix', backend }] } },
        ],
      },
    });
    await cluster.run(10 * 60_000);
    const findings = await diagnose({
      changes: [[AGE - 20, changed('web', 'main.image', 'web:1', 'web:2')]],
    });
    const { observations = [], remedies } = findings.find(
      ({ rule }) => rule === 'certificate-missing',
    )!;
    assert.deepEqual(observations, []);
    assert.match(remedies[0]!.text, /secretName/);
  });
});
