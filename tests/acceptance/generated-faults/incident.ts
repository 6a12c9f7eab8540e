// One generated incident: an application works, gets random changes until a visitor suffers, and `skein why` is asked.

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { PodList } from 'kubernetes-types/core/v1.d.ts';
import { createSeededRandom, pick, type Random } from '../../../runtime/index.ts';
import { eventually } from '../../until.ts';
import type { FaultCluster } from '../faults/fault-cluster.ts';
import type { Site } from '../site.ts';
import { applicationOf, type Application, type Manifest } from './applications.ts';
import { harmlessChange, randomChange, type Change } from './changes.ts';
import { isBad, type Visitors } from './visitors.ts';

/** The site has worked for this long before its first change. */
const PAST_MS = 60_000;
/** A change has broken the site if this share of the visits is bad, in the last part of this time. */
const BAD_SHARE = 0.2;
const VERDICT_MS = 35_000;
const ATTEMPTS_LIMIT = 4;
/** `skein why` is asked this long after the change. */
const ASKED_AFTER_MS = 110_000;
const FAULT = /^(outage|degraded|risk: .*\(since )/m;

export interface Scene {
  readonly site: Site;
  readonly cluster: FaultCluster;
  readonly visitors: Visitors;
}

export interface Incident {
  readonly seed: number;
  readonly trigger: string;
  readonly visitors: string;
  readonly output: string;
  readonly isCalledHealthy: boolean;
  /** Whether the trigger is in the first five lines. */
  readonly isNamed: boolean;
  /** The first remedy, if it changes something else than the trigger has. */
  readonly wrongRemedy: string | undefined;
}

export const namespaceOf = (seed: number): string => `seed-${seed}`;
const hostOf = ({ namespace }: Application): string => `${namespace}.example.org`;

function pathOf(namespace: string, { apiVersion, kind }: Manifest): string {
  const plural = `${kind.toLowerCase().replace(/y$/, 'ie').replace(/ss$/, 'sse')}s`;
  return `/${apiVersion === 'v1' ? 'api' : 'apis'}/${apiVersion}/namespaces/${namespace}/${plural}`;
}

/** Resolves with whether the API has accepted it. */
async function write(
  { cluster }: Scene,
  namespace: string,
  before: Manifest | undefined,
  after: Manifest | undefined,
): Promise<boolean> {
  const manifest = (after ?? before)!;
  const path = `${pathOf(namespace, manifest)}${before === undefined ? '' : `/${manifest.metadata.name}`}`;
  const method = before === undefined ? 'POST' : after === undefined ? 'DELETE' : 'PUT';
  return (
    (await cluster.send({ method, path, body: after ?? { propagationPolicy: 'Background' } }))
      .code === 0
  );
}

async function restart(
  { cluster }: Scene,
  namespace: string,
  names: readonly string[],
): Promise<void> {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': new Date().toISOString() };
  for (const name of names)
    await cluster.send({
      method: 'PATCH',
      path: `/apis/apps/v1/namespaces/${namespace}/deployments/${name}`,
      contentType: 'application/merge-patch+json',
      body: { spec: { template: { metadata: { annotations } } } },
    });
}

/** Stops or continues all processes of a pod on its machine, of which the cluster learns nothing. */
async function signal(
  { site }: Scene,
  { spec, status }: PodList['items'][number],
  name: string,
): Promise<void> {
  const id = status!.containerStatuses![0]!.containerID!.replace(/.*\//, '');
  await site
    .machine(spec!.nodeName!)
    .tryRun(`kill -${name} $(grep -l ${id} /proc/[0-9]*/cgroup | cut -d/ -f3)`);
}

interface Applied {
  readonly words: readonly string[];
  /** The names of the objects that a remedy may change. */
  readonly concerns: readonly string[];
  readonly undo: () => Promise<unknown>;
}

/** Undefined if the API refuses the change. */
async function apply(
  scene: Scene,
  { namespace }: Application,
  change: Change,
  random: Random,
): Promise<Applied | undefined> {
  if (change.type === 'stop') {
    const path = `/api/v1/namespaces/${namespace}/pods?labelSelector=app=${change.workload}`;
    const { items } = JSON.parse(
      (await scene.cluster.send({ method: 'GET', path })).output,
    ) as PodList;
    const pod = pick(
      random,
      items.filter(
        ({ metadata, status }) => status?.phase === 'Running' && !metadata?.deletionTimestamp,
      ),
    );
    if (pod === undefined) return undefined;
    await signal(scene, pod, 'STOP');
    const names = [pod.metadata!.name!];
    return { words: names, concerns: names, undo: () => signal(scene, pod, 'CONT') };
  }
  const { before, after, restarts, words } = change;
  if (!(await write(scene, namespace, before, after))) return undefined;
  await restart(scene, namespace, restarts);
  const undo = async (): Promise<void> => {
    await write(scene, namespace, after, before);
    await restart(scene, namespace, restarts);
  };
  return { words, concerns: [(after ?? before)!.metadata.name], undo };
}

/** Returns the application as it is then. */
export async function changeHarmlessly(
  scene: Scene,
  application: Application,
  random: Random,
  serial: number,
): Promise<Application> {
  const change = harmlessChange(application, random, serial);
  assert.ok(
    change.type === 'write' && (await apply(scene, application, change, random)),
    change.text,
  );
  const objects = application.objects.map((one) => (one === change.before ? change.after! : one));
  return { ...application, objects };
}

const works = ({ visitors }: Scene, application: Application): Promise<unknown> =>
  eventually(
    async () => visitors.since(hostOf(application), Date.now() - 12_000),
    (visits) => visits.length >= 6 && !visits.some(isBad),
  );

/** Resolves when visitors have found it working. */
export async function startApplication(scene: Scene, seed: number): Promise<Application> {
  const application = applicationOf(namespaceOf(seed), createSeededRandom(`application ${seed}`));
  const { namespace, objects } = application;
  await scene.cluster.send({
    method: 'POST',
    path: '/api/v1/namespaces',
    body: { metadata: { name: namespace } },
  });
  for (const manifest of objects)
    assert.ok(await write(scene, namespace, undefined, manifest), manifest.kind);
  await eventually(
    () =>
      delay(2_000).then(() =>
        scene.cluster.send({ method: 'GET', path: `/api/v1/namespaces/${namespace}/pods` }),
      ),
    ({ output }) => output.includes('"Running"') && !/"ready":false|"Pending"/.test(output),
  );
  return application;
}

export async function visit(scene: Scene, application: Application, count = 1): Promise<void> {
  for (let added = 0; added < count; added++) scene.visitors.add(hostOf(application));
  await works(scene, application);
  await delay(PAST_MS);
}

function judge(
  output: string,
  { words, concerns }: Applied,
): Pick<Incident, 'isCalledHealthy' | 'isNamed' | 'wrongRemedy'> {
  const [remedy] = /^ +To do: .*(\n {4}\S.*)?/m.exec(output) ?? [];
  const changesNothing = remedy === undefined || /skein (logs|why|describe|get) /.test(remedy);
  const hasWord = (text: string, word: string): boolean =>
    text.split(/[^\w.-]+|\.(?=\W|$)/).includes(word) || (word.length > 5 && text.includes(word));
  return {
    isCalledHealthy: !FAULT.test(output),
    isNamed: output
      .split('\n')
      .slice(0, 5)
      .some((line) =>
        words.every((word, index) => (index === 0 ? hasWord(line, word) : line.includes(word))),
      ),
    wrongRemedy:
      changesNothing || concerns.some((name) => hasWord(remedy, name)) ? undefined : remedy,
  };
}

/** The Deployment that the change was made to, if it still exists. */
const deploymentOf = (change: Change): string | undefined =>
  change.type === 'stop'
    ? change.workload
    : change.after?.kind === 'Deployment'
      ? change.after.metadata.name
      : undefined;

const SHARED_REPLICAS_LIMIT = 100;

/** Such a change would break the other applications of the cluster, whose triggers would then be wrong. */
const starvesOthers = (change: Change): boolean =>
  change.type === 'write' &&
  ((change.after?.['spec'] as { replicas?: number } | undefined)?.replicas ?? 0) >
    SHARED_REPLICAS_LIMIT;

/** Undefined if no change has broken the site for long. Throws if a change needs a cluster of its own, unless `isAlone`. */
export async function causeIncident(
  scene: Scene,
  started: Application,
  seed: number,
  isAlone: boolean,
): Promise<Incident | undefined> {
  const random = createSeededRandom(`changes ${seed}`);
  let application = started;
  await visit(scene, application);
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    for (let count = attempt === 0 ? 2 : 1; count > 0; count--) {
      application = await changeHarmlessly(scene, application, random, 2 * attempt + count);
      await delay(3_000 + random.integer(12_000));
    }
    await works(scene, application);
    let [change, applied]: [Change?, (Applied | undefined)?] = [];
    while (applied === undefined) {
      change = randomChange(application, random);
      assert.ok(isAlone || !starvesOthers(change), `${change.text} needs a cluster of its own`);
      applied = await apply(scene, application, change, random);
    }
    const changedMs = Date.now();
    await delay(VERDICT_MS);
    const visits = scene.visitors.since(hostOf(application), changedMs + VERDICT_MS / 3);
    const bad = visits.filter(isBad);
    if (bad.length < Math.max(2, BAD_SHARE * visits.length)) {
      await applied.undo();
      continue;
    }
    await delay(changedMs + ASKED_AFTER_MS - Date.now());
    // The site may have recovered, as when a rollout has replaced the stopped pod.
    const latest = scene.visitors.since(hostOf(application), Date.now() - VERDICT_MS);
    if (latest.length > 0 && !latest.some(isBad)) return undefined;
    const output = await scene.cluster.run(`skein why -n ${application.namespace}`);
    const { status, ms, text } = bad.at(-1)!;
    const visitors = `${bad.length} of ${visits.length} bad, such as ${status} after ${ms} ms: ${text.trim().slice(0, 40)}`;
    const incident = { seed, trigger: change!.text, visitors, output, ...judge(output, applied) };
    const changed = deploymentOf(change!);
    if (changed === undefined) return incident;
    // It must not be called healthy either, even if the fault shows only in a workload that uses it.
    const own = await scene.cluster.run(
      `skein why deployment/${changed} -n ${application.namespace}`,
    );
    return FAULT.test(own)
      ? incident
      : { ...incident, output: output + own, isCalledHealthy: true };
  }
  return undefined;
}
