// Translates a Compose project into Kubernetes objects. Pure.

import type { Container, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { formatPath } from '../read/diagnostics.ts';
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
  RecordedService,
  Reporter,
  ServiceContext,
  TranslationInput,
} from './context.ts';
import { dataFoldersOf } from './data-folders.ts';
import { deployedWorkloads, refersTo, runningRecords, runsSameProgram } from './deployed.ts';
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
import { inputHashOf } from './service-input.ts';
import { aliasesOf, internalServices, publishingOf } from './services.ts';
import { reportUnsupportedKeys } from './supported-keys.ts';
import { isGuessedTask, isOneShot } from './role.ts';
import { revisionOf, templateOf } from './pod-template.ts';
import { updatePolicyOf } from './update-policy.ts';
import { workloadsOf } from './workload.ts';
import { conceal } from './concealment.ts';
import { reportSharedDatabase } from './volume-sharing.ts';
import { withCode } from '../../shell/warnings.ts';
import { proxyNamesOf } from './proxy/proxy-names.ts';
import { PRE_START_OF } from '../read/pre-start.ts';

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

const SILENT: Reporter = { warn: () => undefined, error: () => undefined };

function contextOf(
  input: TranslationInput,
  key: string,
  reporter: Reporter,
  handover: Handover,
): ServiceContext {
  const service = input.project.model.services[key]!;
  const warn: Reporter['warn'] = (code, path, text) =>
    reporter.warn(code, ['services', key, ...path], text);
  const error: Reporter['error'] = (path, text) => reporter.error(['services', key, ...path], text);
  const extension = extensionOf('service', service, error);
  const routes = handover.routes.filter(
    (route) => route.service === key && extension.host === undefined,
  );
  const owner = service[PRE_START_OF] as string | undefined;
  const hasOwner = owner !== undefined && Object.hasOwn(input.project.model.services, owner);
  return {
    ...input,
    ...(hasOwner && { stepOf: silenced(contextOf(input, owner, SILENT, handover)) }),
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
        context.warn(
          'no-health-check',
          at,
          `waits only until ${key} runs: give ${key} a \`healthcheck\``,
        );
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
    const owner = owners.getOrInsert(alias, context.key);
    if (owner !== context.key)
      context.warn(
        'name-changed',
        [],
        `shares the name ${alias} with ${owner}, which alone gets it`,
      );
    return owner === context.key;
  });
}

const silenced = (context: ServiceContext): ServiceContext => ({ ...context, ...SILENT });

function guessOf(context: ServiceContext): AppService['guess'] {
  if (isOneShot(context)) return isGuessedTask(context) ? 'ends' : undefined;
  return healthOf(context).isGuessed === true ? 'listens' : undefined;
}

interface Workload {
  readonly workload: KubeObject;
  /** The CronJobs of a job's further schedules. */
  readonly further: readonly KubeObject[];
  readonly container: Container;
  /** The ConfigMaps and Secrets of its pods. */
  readonly uploads: readonly KubeObject[];
  readonly mounts: Mounts;
}

interface Surroundings {
  readonly folders: readonly DataFolder[];
  /** The dependencies with `restart: true`. */
  readonly restartsWith: readonly AppService[];
}

function translateWorkload(
  context: ServiceContext,
  { folders, restartsWith }: Surroundings,
  update: Update,
): Workload {
  const { container, objects } = containerOf(context);
  const mounts = mountsOf(context, { folders, update });
  const { volumes, volumeMounts } = mounts;
  const whole = compact<Container>({ ...container, volumeMounts, ...healthOf(context).probes });
  const concealed = conceal(context, whole);
  const spec = compact<PodSpec>({ containers: [whole], volumes, ...podSettingsOf(context) });
  if (context.service.triggers === undefined) reportSharedDatabase(context, spec);
  const [workload, ...further] = workloadsOf(context, {
    spec: { ...spec, containers: [concealed.container] },
    backupCommand: concealed.backupCommand,
    fileOwners: mounts.fileOwners,
    // Two versions must not write to the same files, wherever those are.
    claims: [...mounts.claims, ...mounts.external],
    restartsWith: restartsWith.map((other) => revisionOf(other.workload)),
  });
  return {
    workload: workload!,
    further,
    container,
    uploads: [...objects, ...concealed.objects, ...mounts.uploads],
    mounts,
  };
}

/** The recorded workload, without the objects that only the present translation would give it. */
function withRecorded(translated: Workload, { workload, further }: RecordedService): Workload {
  const { container, mounts } = translated;
  const isUsed = (object: KubeObject): boolean => refersTo(workload, object);
  const uploads = translated.uploads.filter(isUsed);
  const binds = mounts.binds.filter(
    ({ upload }) => upload === undefined || uploads.some((object) => idOf(object) === upload),
  );
  const anonymousClaims = mounts.anonymousClaims.filter(isUsed);
  return { workload, further, container, uploads, mounts: { ...mounts, binds, anonymousClaims } };
}

interface Decision extends Workload, Pick<AppService, 'doubt'> {
  readonly context: ServiceContext;
}

/**
 * A service keeps its recorded workload while its input is the same, and else its pods if the translation gives the same
 * ones. The files of an anonymous volume without a claim are lost with the pod, so a deployed service gets new claims only
 * with an update that the user wants.
 */
function decideWorkload(given: ServiceContext, around: Surroundings, input: string): Decision {
  const isRecreated = given.recreated?.includes(given.key) === true;
  const records = runningRecords(given);
  const recorded = records.find((one) => one.input === input);
  if (recorded !== undefined && !isRecreated)
    return { ...withRecorded(translateWorkload(given, around, 'none'), recorded), context: given };
  const asIs = translateWorkload(silenced(given), around, 'none');
  const deployed = deployedWorkloads(given);
  const isChanged = !deployed.map(revisionOf).includes(revisionOf(asIs.workload));
  const context = { ...given, isChanged };
  if (!isChanged && !isRecreated) return { ...translateWorkload(context, around, 'none'), context };
  const concealed = templateOf(asIs.workload).spec!.containers[0]!;
  if (!runsSameProgram(context, asIs.container) && !runsSameProgram(context, concealed))
    return { ...translateWorkload(context, around, 'wanted'), context };
  // An earlier release has stored the same files and values under other names.
  const mayBeUnchanged = records.length === 0 && !isRecreated;
  const mayHaveAnonymousFiles = context.images.get(context.key)?.isUnexamined === true;
  const doubt = mayBeUnchanged ? { mayHaveAnonymousFiles } : undefined;
  return { ...translateWorkload(context, around, 'incidental'), context, doubt };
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
      .filter(([, { restart }]) => restart === true)
      .flatMap(([other]) => done.get(other) ?? []);
    const input = inputHashOf(
      given,
      folders,
      restartsWith.map((other) => other.input!),
    );
    const { context, workload, further, uploads, mounts, doubt } = decideWorkload(
      given,
      { folders, restartsWith },
      input,
    );
    const { claims, anonymousClaims, binds } = mounts;
    const own = internalServices(context, ownAliases(context, owners));
    const http = httpRoutesOf(context);
    const names = [...own, ...proxyNamesOf(context, http.ingresses)];
    done.set(key, {
      key,
      name,
      workload,
      prerequisites: [...distinct([...uploads, ...http.uploads]), ...names, ...policyOf(context)],
      routes: [...http.ingresses, ...publishingOf(context), ...further],
      claims,
      anonymousClaims,
      binds,
      ...(mounts.needsImageUser && { needsImageUser: true }),
      machine: context.extension.machine,
      ...(context.stepOf && { precedes: context.stepOf.name }),
      dependencies: dependenciesOf(context, contexts),
      readyTimeoutMs: healthOf(context).readyTimeoutMs,
      guess: guessOf(context),
      update: updatePolicyOf(context),
      input,
      doubt,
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
        `needs the ${object.kind} ${object.metadata.name}, as ${formatPath(first)} does: rename one of them`,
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
    return `${locate(path)}: ${formatPath(isJob ? path.with(0, 'jobs') : path)} ${text}.`;
  };
  const reporter: Reporter = {
    warn: (code, path, text) => void warnings.add(withCode(code, sentence(path, text))),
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
