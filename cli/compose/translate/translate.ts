// Translates a Compose project into Kubernetes objects. Pure.

import type { Container, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { hasCondition } from '../../client/common-fields.ts';
import type { ComposeModel, KeyPath } from '../project.ts';
import type { Update } from './anonymous-volumes.ts';
import { claimNameOf, namedClaimOf } from './claims.ts';
import { containerOf } from './container.ts';
import type {
  Application,
  AppService,
  DataFolder,
  Dependency,
  KubeObject,
  Reporter,
  ServiceContext,
  TranslationInput,
} from './context.ts';
import { dataFoldersOf } from './data-folders.ts';
import { deployedWorkloads, runsSameProgram } from './deployed.ts';
import { EXTENSION, extensionOf } from './extension.ts';
import { hasHealthcheck, healthOf } from './health.ts';
import { mountsOf, type Mounts } from './mounts.ts';
import { compact, metadataOf, objectName } from './names.ts';
import { policyOf } from './networks.ts';
import { podSettingsOf } from './pod.ts';
import { httpRoutesOf } from './http-routes.ts';
import { withoutDockerClients } from './proxy/docker-clients.ts';
import { handOver } from './proxy/handover.ts';
import type { Handover } from './route.ts';
import { aliasesOf, internalServices, publishingOf } from './services.ts';
import { reportUnsupportedKeys } from './supported-keys.ts';
import { isGuessedTask, isOneShot } from './role.ts';
import { revisionOf } from './pod-template.ts';
import { updatePolicyOf } from './update-policy.ts';
import { workloadsOf } from './workload.ts';

const pathText = (path: KeyPath): string =>
  path
    .map((key) => (typeof key === 'number' ? `[${key}]` : `.${key}`))
    .join('')
    .slice(1);

/** The keys of the services, each after its dependencies. The reader has refused cycles. */
export function inStartOrder({ services }: ComposeModel): readonly string[] {
  const ordered = new Set<string>();
  const visit = (key: string): void => {
    if (ordered.has(key) || !Object.hasOwn(services, key)) return;
    Object.keys(services[key]!.depends_on ?? {}).forEach(visit);
    ordered.add(key);
  };
  Object.keys(services).forEach(visit);
  return [...ordered];
}

function contextOf(
  input: TranslationInput,
  key: string,
  reporter: Reporter,
  handover: Handover,
): ServiceContext {
  const service = input.project.model.services[key]!;
  const warn: Reporter['warn'] = (path, text) => reporter.warn(['services', key, ...path], text);
  const error: Reporter['error'] = (path, text) => reporter.error(['services', key, ...path], text);
  const extension = extensionOf('service', service, error);
  const routes = handover.routes.filter(
    (route) => route.service === key && extension.host === undefined,
  );
  return {
    ...input,
    key,
    name: objectName(key),
    service,
    extension,
    handover,
    routes,
    warn,
    error,
  };
}

function dependenciesOf(
  context: ServiceContext,
  all: ReadonlyMap<string, ServiceContext>,
): readonly Dependency[] {
  return Object.entries(context.service.depends_on ?? {}).flatMap(
    ([key, { condition, required }]) => {
      const other = all.get(key);
      if (other === undefined) return [];
      const at = ['depends_on', key];
      // The health check of an image is known once the image is built or resolved.
      if (condition === 'service_healthy' && !hasHealthcheck(other) && other.images.has(key))
        context.warn(at, `waits only until ${key} runs: give ${key} a \`healthcheck\``);
      if (condition === 'service_completed_successfully' && !isOneShot(other))
        context.error(at, `waits until ${key} exits, but its ${EXTENSION}.job is false`);
      const until = condition === 'service_started' ? 'started' : 'ready';
      return [{ name: other.name, until, isRequired: required }];
    },
  );
}

/** Leaves out the aliases that another service has, since a name leads to one Service. */
function ownAliases(context: ServiceContext, owners: Map<string, string>): readonly string[] {
  return aliasesOf(context).filter((alias) => {
    const owner = owners.get(alias) ?? context.key;
    owners.set(alias, owner);
    if (owner !== context.key)
      context.warn([], `shares the name ${alias} with ${owner}, which alone gets it`);
    return owner === context.key;
  });
}

/** The service as 0.3.0 saw it, unless it has got another image since then. */
function asIn030(context: ServiceContext): ServiceContext | undefined {
  const { key, service, images } = context;
  const { isAdopted, isUnexamined, volumes = [] } = images.get(key) ?? {};
  if (service.build !== undefined || !images.has(key) || isUnexamined)
    return { ...context, asInRelease: '0.3.0' };
  const unresolved = new Map([...images, [key, { name: service.image!, volumes }]]);
  return isAdopted && { ...context, images: unresolved, asInRelease: '0.3.0' };
}

const silenced = (context: ServiceContext): ServiceContext => ({
  ...context,
  warn: () => undefined,
  error: () => undefined,
});

const isDown = (workload: KubeObject): boolean =>
  workload.kind === 'Job'
    ? hasCondition(workload, 'Failed')
    : workload.kind !== 'CronJob' &&
      workload.spec?.replicas !== 0 &&
      !(workload.status?.availableReplicas ?? workload.status?.numberAvailable);

function guessOf(context: ServiceContext): AppService['guess'] {
  if (isOneShot(context)) return isGuessedTask(context) ? 'ends' : undefined;
  return healthOf(context).isGuessed === true ? 'listens' : undefined;
}

interface Workload {
  readonly workload: KubeObject;
  /** The CronJobs of a job's further schedules. */
  readonly further: readonly KubeObject[];
  readonly mounts: Mounts;
}

/**
 * The files of an anonymous volume without a claim are lost when the pod is replaced. So a deployed service gets new
 * claims only with an update that the user wants.
 */
function workloadWithMounts(
  context: ServiceContext,
  container: Container,
  restartsWith: readonly string[],
  folders: readonly DataFolder[],
): Workload {
  const build = (own: ServiceContext, update: Update, process: Container = container): Workload => {
    const mounts = mountsOf(own, { folders, update });
    const { volumes, volumeMounts } = mounts;
    // Two versions must not write to the same files, wherever those are.
    const claims = [...mounts.claims, ...mounts.external];
    const containers = [compact<Container>({ ...process, volumeMounts, ...healthOf(own).probes })];
    const spec = compact<PodSpec>({ containers, volumes, ...podSettingsOf(own) });
    const [workload, ...further] = workloadsOf(own, { spec, claims, restartsWith });
    return { mounts, workload: workload!, further };
  };
  const deployed = deployedWorkloads(context).map(revisionOf);
  const silent = silenced(context);
  const unchanged = build(silent, 'none');
  if (deployed.includes(revisionOf(unchanged.workload))) return build(context, 'none');
  // A task of 0.4.0 does not run again, and a working service does not restart, for what this release adds to a pod.
  const asIn040 = build({ ...silent, asInRelease: '0.4.0' }, 'none');
  const running = deployedWorkloads(context).find(
    (one) => revisionOf(one) === revisionOf(asIn040.workload),
  );
  const losesAnonymousFiles =
    build(silent, 'wanted').mounts.anonymousClaims.length > unchanged.mounts.anonymousClaims.length;
  const mayReplace =
    context.recreated?.includes(context.key) === true || (running !== undefined && isDown(running));
  if (running !== undefined && (losesAnonymousFiles || !mayReplace))
    return build({ ...context, asInRelease: '0.4.0' }, 'none');
  // What a later release adds to a pod is no reason to replace one that has such files, or may have them.
  const losesFiles = context.images.get(context.key)?.isUnexamined === true || losesAnonymousFiles;
  const released = losesFiles ? asIn030(silent) : undefined;
  const process = released && containerOf(released).container;
  if (released && deployed.includes(revisionOf(build(released, 'none', process).workload)))
    return build({ ...released, warn: context.warn, error: context.error }, 'none', process);
  return build(context, runsSameProgram(context, container) ? 'incidental' : 'wanted');
}

function servicesOf(
  contexts: ReadonlyMap<string, ServiceContext>,
  folders: readonly DataFolder[],
): readonly AppService[] {
  const owners = new Map([...contexts.values()].map(({ name, key }) => [name, key]));
  const done = new Map<string, AppService>();
  for (const given of contexts.values()) {
    const { key, name, service } = given;
    const restartsWith = Object.entries(service.depends_on ?? {})
      .filter(([other, { restart }]) => restart === true && done.has(other))
      .map(([other]) => revisionOf(done.get(other)!.workload));
    const silent = silenced(given);
    const asIs = workloadWithMounts(silent, containerOf(silent).container, restartsWith, folders);
    const isChanged = !deployedWorkloads(given).map(revisionOf).includes(revisionOf(asIs.workload));
    const context = { ...given, isChanged };
    const { container, objects } = containerOf(context);
    const { readyTimeoutMs } = healthOf(context);
    const { workload, further, mounts } = workloadWithMounts(
      context,
      container,
      restartsWith,
      folders,
    );
    const { uploads, claims, anonymousClaims, binds } = mounts;
    const names =
      isOneShot(context) && !container.ports
        ? []
        : internalServices(context, ownAliases(context, owners));
    const http = httpRoutesOf(context);
    done.set(key, {
      key,
      name,
      workload,
      prerequisites: [
        ...distinct([...objects, ...uploads, ...http.uploads]),
        ...names,
        ...policyOf(context),
      ],
      routes: [...http.ingresses, ...publishingOf(context), ...further],
      claims,
      anonymousClaims,
      binds,
      machine: context.extension.machine,
      dependencies: dependenciesOf(context, contexts),
      readyTimeoutMs,
      guess: guessOf(context),
      update: updatePolicyOf(context),
    });
  }
  return [...done.values()];
}

export const idOf = ({ kind, metadata }: Pick<KubeObject, 'kind' | 'metadata'>): string =>
  `${kind}/${metadata.name}`;

const distinct = (objects: readonly KubeObject[]): readonly KubeObject[] => [
  ...new Map(objects.map((object) => [idOf(object), object])).values(),
];

export const objectsOfService = ({
  prerequisites,
  workload,
  routes,
}: AppService): readonly KubeObject[] => [...prerequisites, workload, ...routes];

/** Different names in the file can become the same name in Kubernetes. */
function reportCollisions(
  named: readonly (readonly [KeyPath, KubeObject])[],
  { error }: Reporter,
): void {
  const seen = new Map<string, KeyPath>();
  for (const [path, object] of named) {
    const first = seen.get(idOf(object));
    if (first === undefined) seen.set(idOf(object), path);
    else
      error(
        path,
        `needs the ${object.kind} ${object.metadata.name}, as ${pathText(first)} does: rename one of them`,
      );
  }
}

export function translateProject(given: TranslationInput): Application {
  const input = { ...given, project: withoutDockerClients(given.project) };
  const { model, locate, inactiveServices, declaredVolumes, leftOut } = input.project;
  const warnings = new Set(input.project.warnings);
  const errors = new Set<string>();
  const sentence = (path: KeyPath, text: string): string => {
    const isJob = path[0] === 'services' && model.services[path[1]!]?.triggers !== undefined;
    return `${locate(path)}: ${pathText(isJob ? path.with(0, 'jobs') : path)} ${text}.`;
  };
  const reporter: Reporter = {
    warn: (path, text) => void warnings.add(sentence(path, text)),
    error: (path, text) => void errors.add(sentence(path, text)),
  };
  reportUnsupportedKeys(model, reporter);
  for (const [key, { driver = 'bridge' }] of Object.entries(model.networks ?? {})) {
    if (driver !== 'bridge' && driver !== 'overlay')
      reporter.error(
        ['networks', key, 'driver'],
        `${JSON.stringify(driver)} is not supported: remove it to use the pod network`,
      );
  }
  const { zones = [], survive } = extensionOf('project', model, reporter.error);
  const handover = handOver(input, reporter);
  const contexts = new Map(
    inStartOrder(model).map((key) => [key, contextOf(input, key, reporter, handover)]),
  );
  const folders = dataFoldersOf(input, [...contexts.values()]);
  const services = servicesOf(contexts, folders);
  const named = Object.keys(model.volumes ?? {}).flatMap((key) => {
    const claim = namedClaimOf(input, key, reporter);
    return claim === undefined ? [] : [[['volumes', key], claim] as const];
  });
  const claims = [
    ...folders.map(({ claim, shown }) => [[shown], claim] as const),
    ...named,
    ...services.flatMap(({ key, anonymousClaims }) =>
      anonymousClaims.map((claim) => [['services', key], claim] as const),
    ),
  ];
  const owned = services.flatMap((one) =>
    objectsOfService(one).map((object) => [['services', one.key], object] as const),
  );
  reportCollisions([...claims, ...owned], reporter);
  return {
    project: model.name,
    namespace: input.namespace,
    services,
    claims: claims.map(([, claim]) => claim),
    folders,
    zones,
    survive,
    inactiveServices: inactiveServices.map(objectName),
    declaredClaims: Object.keys(declaredVolumes).map((key) => claimNameOf(input.project, key)),
    leftOut,
    warnings: [...warnings],
    errors: [...errors],
  };
}

/** All objects, in an order in which they can be applied. */
export function manifestsOf({
  project,
  namespace,
  zones,
  survive,
  claims,
  services,
}: Application): readonly KubeObject[] {
  const metadata = metadataOf({ project: { model: { name: project } }, namespace }, 'placement');
  const placement = {
    apiVersion: 'skein.dev/v1',
    kind: 'Placement',
    metadata,
    spec: { zones: [...zones] },
  };
  return [
    {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: {
        name: namespace,
        ...(survive && { annotations: { 'skein.dev/survive': survive } }),
      },
    },
    ...(zones.length === 0 ? [] : [placement]),
    ...claims,
    ...services.flatMap(objectsOfService),
  ];
}
