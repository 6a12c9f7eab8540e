// Deploys one Compose application with stand-in images, and checks its URL, its names and its data.

import assert from 'node:assert/strict';
import { cpSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { objectName, SERVICE_LABEL } from '../../../cli/compose/translate/names.ts';
import { casesFolder } from '../../consensus/raft/datadriven.ts';
import { eventually } from '../../until.ts';
import { runOnLaptop, writeOnLaptop } from '../compose-site.ts';
import { addressOf, type Site } from '../site.ts';
import { STAND_IN_REGISTRY, type Publish } from '../stand-in-images.ts';
import type { Application } from './applications.ts';
import { IMAGE_FACTS, type ImageFacts } from './image-facts.ts';
import { portsOf, standInFor } from './stand-ins.ts';

export const APPLICATIONS_FOLDER: string = join(casesFolder(), 'compose-apps');

/** The registries that the projects name. The stand-ins' registry must be the mirror of each. */
export const REGISTRIES: readonly string[] = [
  'docker.io',
  'ghcr.io',
  'cgr.dev',
  'docker.langfuse.com',
  'docker.n8n.io',
];

/** A service as `skein compose config` prints it. */
interface Service {
  readonly image: string;
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly volumes?: readonly { readonly target: string; readonly read_only?: boolean }[];
}

/** A deployed project. */
interface Project {
  readonly application: Application;
  /** The services that keep running. */
  readonly servers: ReadonlyMap<string, Service>;
  /**
   * Runs a script that must succeed, in the project's folder. `compose` is `skein compose` with the project's flags.
   * `k` is kubectl for its namespace: it starts several times faster than `skein`, and the checks call it hundreds of times.
   */
  readonly run: (script: string) => Promise<string>;
}

type Pods = ReadonlyMap<string, Pod>;

/** The name without a digest, and with a tag. */
function taggedName(image: string): string {
  const name = image.replace(/@.*/, '').replace(/^(docker\.io\/)?(library\/)?/, '');
  return name.includes(':') ? name : `${name}:latest`;
}

/** The name that a machine asks a mirror for. */
function mirroredName(image: string): string {
  const name = taggedName(image);
  return name.includes('/') ? name.replace(/^[^/]+\.[^/]+\//, '') : `library/${name}`;
}

function factsOf(image: string): ImageFacts {
  const facts = IMAGE_FACTS.find(({ name }) => name.test(taggedName(image)));
  assert.ok(facts !== undefined, `there are no facts about ${image}`);
  return facts;
}

async function runningPods({ run, servers }: Project): Promise<Pods> {
  const keyOf = ({ metadata }: Pod): string =>
    [...servers.keys()].find((key) => objectName(key) === metadata!.labels![SERVICE_LABEL]) ?? '';
  const { items } = JSON.parse(await run('k get pods -o json')) as {
    readonly items: readonly Pod[];
  };
  return new Map(
    items
      .filter((pod) => pod.status?.phase === 'Running' && !pod.metadata?.deletionTimestamp)
      .map((pod) => [keyOf(pod), pod]),
  );
}

const isReady = (pod: Pod | undefined): boolean =>
  pod?.status?.containerStatuses?.every(({ ready }) => ready) === true;

const hostNameOf = (pod: Pod): string =>
  (pod.spec as { hostnameOverride?: string }).hostnameOverride ??
  pod.spec!.hostname ??
  pod.metadata!.name!;

/** Changes when a pod is replaced, or when its container starts again. */
const containersOf = ({ servers }: Project, pods: Pods): readonly (string | undefined)[] =>
  [...servers.keys()].map((key) => pods.get(key)?.status?.containerStatuses?.[0]?.containerID);

/** Every writable mount, and every VOLUME of the image that is not mounted read-only. */
function dataPathsOf({ image, volumes = [] }: Service): readonly string[] {
  const paths = [...volumes.map(({ target }) => target), ...(factsOf(image).volumes ?? [])];
  return [...new Set(paths)].filter(
    (path) => !volumes.some(({ target, read_only }) => target === path && read_only === true),
  );
}

/** The scripts have no single quotes. */
const execIn = ({ run }: Project, pod: Pod, script: string): Promise<string> =>
  run(`k exec ${pod.metadata!.name} -- sh -ec '${script}'`);

/** A mounted file is configuration, and is left out. */
const forEachDataFolder = (service: Service, action: string): string =>
  `for path in ${dataPathsOf(service).join(' ')}; do [ -f $path ] || ${action}; done`;

async function checkUrl(
  project: Project,
  summary: string,
  pods: Pods,
  curlFlags = '',
): Promise<void> {
  const [key, portOrHost] = project.application.entrance;
  const row = summary.split('\n').findLast((line) => line.startsWith(`${key} `)) ?? '';
  const urls = (row.match(/\b(https?|tcp):\/\/\S+/g) ?? []).map((text) => new URL(text));
  const portOf = ({ port, protocol }: URL): number =>
    Number(port || (protocol === 'https:' ? 443 : 80));
  const url = urls.find((one) => one.hostname === portOrHost || portOf(one) === portOrHost);
  assert.ok(url !== undefined, `no URL of ${key} with ${portOrHost} was printed`);
  // A stand-in speaks plain HTTP on every port. The site has no DNS for the hosts, and orders no certificates.
  const target =
    typeof portOrHost === 'number'
      ? `http://${url.hostname}:${portOrHost}/`
      : `--insecure --resolve ${portOrHost}:443:${addressOf(1)} ${url.href}`;
  const response = await project.run(`curl -sS -m 30 ${curlFlags} ${target}`);
  assert.equal(response.trim(), hostNameOf(pods.get(key)!), `the response of ${url.href}`);
}

/** Each service connects to every port of every service, which includes its dependencies, and marks its data. */
async function checkNamesAndMarkData(project: Project, pods: Pods): Promise<void> {
  const endpoints = [...project.servers].flatMap(([key, { image, entrypoint, command }]) =>
    portsOf(factsOf(image), [entrypoint, command].flat().join(' ')).map((port) => ({
      address: `${key}:${port}`,
      hostName: hostNameOf(pods.get(key)!),
    })),
  );
  const addresses = endpoints.map(({ address }) => address).join(' ');
  for (const [key, service] of project.servers) {
    const output = await execIn(
      project,
      pods.get(key)!,
      `for address in ${addresses}; do echo $address $(timeout 30 wget -q -O - http://$address/ 2>&1); done
      ${forEachDataFolder(service, `echo $path > $path/written-by-${key}`)}`,
    );
    assert.equal(
      output,
      endpoints.map(({ address, hostName }) => `${address} ${hostName}\n`).join(''),
      `what ${key} reaches by name:\n${output}`,
    );
  }
}

async function checkSecondUp(project: Project, pods: Pods): Promise<void> {
  const output = await project.run('compose up -d');
  const { tasks = [] } = project.application;
  const changes = output
    .split('\n')
    .filter((line) => /^(create|update|remove|start|run|copy|restart) /.test(line))
    .filter((line) => !tasks.includes(line.split(/[ ,:]+/)[1]!));
  assert.deepEqual(changes, [], output);
  if (tasks.length === 0) assert.match(output, /^no changes$/m);
  assert.deepEqual(containersOf(project, await runningPods(project)), containersOf(project, pods));
}

/** Replaces every pod, and returns the new ones. */
async function checkDataSurvives(project: Project, old: Pods): Promise<Pods> {
  const keys = [...project.servers.keys()];
  await project.run(`compose restart ${keys.join(' ')}`);
  const pods = await eventually(
    () => runningPods(project),
    (now) =>
      keys.every(
        (key) =>
          isReady(now.get(key)) && now.get(key)!.metadata!.uid !== old.get(key)!.metadata!.uid,
      ),
  );
  for (const [key, service] of project.servers) {
    if (dataPathsOf(service).length > 0)
      await execIn(
        project,
        pods.get(key)!,
        forEachDataFolder(service, `grep -x $path $path/written-by-${key}`),
      );
  }
  return pods;
}

async function checkDeployment(project: Project, summary: string): Promise<void> {
  const pods = await runningPods(project);
  for (const key of project.servers.keys()) {
    const restarts = pods.get(key)?.status?.containerStatuses?.[0]?.restartCount;
    assert.deepEqual(
      { key, isReady: isReady(pods.get(key)), restarts },
      { key, isReady: true, restarts: 0 },
    );
  }
  const { usesLoopback } = project.application;
  if (usesLoopback !== undefined) {
    const [key, port] = usesLoopback;
    await execIn(project, pods.get(key)!, `wget -q -O - http://127.0.0.1:${port}/`);
  }
  await checkUrl(project, summary, pods);
  await checkNamesAndMarkData(project, pods);
  await checkSecondUp(project, pods);
  const restarted = await checkDataSurvives(project, pods);
  // Each machine routes to a new pod a moment after the pod is ready.
  await checkUrl(project, summary, restarted, '--no-show-error --retry 5 --retry-connrefused');
}

async function checkRemoval({ run }: Project): Promise<void> {
  await run('compose down -v');
  await eventually(
    () => run('k get pods,deployments,jobs,services,pvc -o name'),
    (names) => names === '',
  );
}

export type CheckApplication = (application: Application) => Promise<void>;

export function createChecker(site: Site, publish: Publish): CheckApplication {
  const published = new Map<string, Promise<void>>();

  function publishOnce(image: string): Promise<void> {
    const name = mirroredName(image);
    if (!published.has(name)) published.set(name, publish(name, standInFor(factsOf(image))));
    return published.get(name)!;
  }

  /** No stand-in can have the digest that a file pins, so the copy pins the stand-in's. */
  async function replaceDigest(folder: string, image: string): Promise<void> {
    const [, pinned] = image.split('@');
    if (pinned === undefined) return;
    const digest = await runOnLaptop(
      site,
      `skopeo inspect --tls-verify=false --format '{{.Digest}}' docker://${STAND_IN_REGISTRY}/${mirroredName(image)}`,
    );
    for (const name of readdirSync(folder).filter((one) => /\.ya?ml$/.test(one))) {
      const path = join(folder, name);
      writeFileSync(path, readFileSync(path, 'utf8').replaceAll(pinned, digest.trim()));
    }
  }

  async function prepare(application: Application): Promise<Project> {
    const { name, files = {}, setUp = '', flags = '', tasks = [] } = application;
    const folder = join(site.laptopHome, name);
    const functions = `compose() { skein compose ${flags} "$@"; }; k() { kubectl --kubeconfig ~/.skein/kubeconfig -n ${name} "$@"; }`;
    const run = (script: string): Promise<string> =>
      runOnLaptop(site, `cd ${name}; ${functions}\n${script}`);
    rmSync(folder, { recursive: true, force: true });
    cpSync(join(APPLICATIONS_FOLDER, name), folder, { recursive: true });
    writeOnLaptop({ ...site, laptopHome: folder }, files);
    const config = await run(`${setUp}\ncompose config --format json 2> errors || cat errors`);
    assert.match(config, /^\{/);
    const { services } = JSON.parse(config) as { readonly services: Record<string, Service> };
    for (const { image } of Object.values(services)) {
      await publishOnce(image);
      await replaceDigest(folder, image);
    }
    const servers = new Map(Object.entries(services).filter(([key]) => !tasks.includes(key)));
    return { application, servers, run };
  }

  return async (application) => {
    const project = await prepare(application);
    try {
      for (const [refusal, script] of application.steps ?? []) {
        assert.match(await project.run('! compose up -d 2>&1'), refusal);
        await project.run(script);
      }
      await checkDeployment(project, await project.run('compose up -d'));
    } catch (error) {
      // The next application may need the ports.
      await checkRemoval(project).catch(() => undefined);
      throw error;
    }
    await checkRemoval(project);
  };
}
