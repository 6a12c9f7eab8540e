// Compares a Compose project with the cluster, and describes what a deployment changes.

import { isDeepStrictEqual } from 'node:util';
import type { Outcome } from '../../objects/apply/apply-manifest.ts';
import { formatTable } from '../../output/table.ts';
import { refused } from '../../shell/failure.ts';
import { anonymousOwnerOf, folderOf } from '../translate/claims.ts';
import type { Application, AppService, KubeObject } from '../translate/context.ts';
import { SERVICE_LABEL } from '../translate/names.ts';
import { idOf, objectsOfService } from '../translate/translate.ts';
import { revisionOf, templateOf } from '../translate/pod-template.ts';
import { checkFolder, isCopyDue } from './folder-copies.ts';
import { checkMachineAccess, checkMachine } from './host-access.ts';
import { hasFailed } from './progress.ts';
import { lastAppliedOf, type ProjectObjects } from './project-objects.ts';
import { isStopped } from './stopping.ts';
import { handoversOf, predecessorsOf } from './volume-handover.ts';
import { mapConcurrently } from '../../../runtime/index.ts';
import type { Terminal } from '../../shell/terminal.ts';

const DRY_RUNS_LIMIT = 24;

export interface Plan {
  /** What applying each object does, by its ID. */
  readonly outcomes: ReadonlyMap<string, Outcome>;
  /** The project's objects before the deployment, by their IDs. */
  readonly live: ReadonlyMap<string, KubeObject>;
  /** The objects that the file no longer has. */
  readonly obsolete: readonly KubeObject[];
  /** The claims that the file no longer has, and that the user has not asked to delete. */
  readonly retainedClaims: readonly KubeObject[];
}

/** One line of the printed plan. */
export interface PlanStep {
  readonly action:
    | 'create'
    | 'update'
    | 'delete'
    | 'copy'
    | 'upload'
    | 'mount'
    | 'run'
    | 'restart'
    | 'start'
    | 'stop'
    | 'remove'
    | 'omit';
  readonly target: 'service' | 'volume' | 'files';
  /** The name of the target, and what changes. */
  readonly text: string;
  /** What that does to the running pods. */
  readonly effect?: string;
}

const stepOn =
  (target: PlanStep['target']) =>
  (action: PlanStep['action'], text: string): PlanStep => ({ action, target, text });
const serviceStep = stepOn('service');
const volumeStep = stepOn('volume');
const filesStep = stepOn('files');

export const serviceNameOf = ({ metadata }: KubeObject): string =>
  metadata.labels?.[SERVICE_LABEL] ?? '';
export const isClaim = ({ kind }: KubeObject): boolean => kind === 'PersistentVolumeClaim';
export const isWorkload = ({ kind }: KubeObject): boolean =>
  ['Deployment', 'DaemonSet', 'Job', 'CronJob'].includes(kind);
export const isUpload = ({ kind }: KubeObject): boolean =>
  kind === 'ConfigMap' || kind === 'Secret';

export interface PlanOptions {
  readonly deletesVolumes: boolean;
  /** Without it, the API cannot check the objects. */
  readonly hasNamespace: boolean;
  /** Where an administrator is asked to allow access to the machines. A preview has none. */
  readonly terminal?: Terminal | undefined;
}

/** Whether a claim that no active service mounts may belong to an inactive one. */
function isStillDeclared(claim: KubeObject, app: Application): boolean {
  if (app.declaredClaims.includes(claim.metadata.name)) return true;
  if (folderOf(claim) !== undefined) return app.inactiveServices.length > 0;
  const owner = anonymousOwnerOf(claim)?.service ?? '';
  return app.inactiveServices.includes(owner);
}

/** Has the API check every object, so that a refusal comes before the first change. */
export async function planDeployment(
  objects: ProjectObjects,
  app: Application,
  { deletesVolumes, hasNamespace, terminal }: PlanOptions,
): Promise<Plan> {
  const wanted = [...app.claims, ...app.services.flatMap(objectsOfService)];
  const live = new Map((await objects.owned()).map((object) => [idOf(object), object]));
  const running = new Set([...live.values()].filter(isWorkload).map(revisionOf));
  for (const service of hasNamespace ? app.services : [])
    if (!running.has(revisionOf(service.workload)))
      await checkMachineAccess(objects, service, terminal);
  const outcomeOf = async (object: KubeObject): Promise<Outcome> => {
    const found = live.get(idOf(object));
    const name = `${object.kind} ${app.namespace}/${object.metadata.name}`;
    if (found?.metadata.deletionTimestamp !== undefined)
      throw refused(`${name} is being deleted. Deploy again when it is gone.`);
    if (found === undefined && (await objects.get(object.kind, object.metadata.name)) !== undefined)
      throw refused(
        `${name} exists, but is not of project ${app.project}. Delete it, or deploy to another namespace with -n.`,
      );
    if (found !== undefined && hasFailed(found)) return 'created';
    return hasNamespace ? objects.dryRun(object, found) : 'created';
  };
  // Of several refusals, the user always sees the first.
  let isRefused = false;
  const results = await mapConcurrently(wanted, DRY_RUNS_LIMIT, async (object) => {
    const result = await Promise.allSettled(isRefused ? [] : [outcomeOf(object)]);
    isRefused ||= result[0]?.status === 'rejected';
    return result;
  });
  const outcomes = new Map<string, Outcome>();
  for (const [index, result] of results.flat().entries()) {
    if (result.status === 'rejected') throw result.reason;
    outcomes.set(idOf(wanted[index]!), result.value);
  }
  for (const service of app.services) {
    if (outcomes.get(idOf(service.workload)) === 'unchanged') continue;
    await checkMachine(objects, service);
  }
  for (const folder of app.folders ?? [])
    checkFolder(folder, live.get(idOf(folder.claim)), app.namespace);
  const others = [...live.values()].filter(
    (object) =>
      !outcomes.has(idOf(object)) &&
      object.metadata.deletionTimestamp === undefined &&
      !app.inactiveServices.includes(serviceNameOf(object)) &&
      !(isClaim(object) && isStillDeclared(object, app)),
  );
  const isRetained = (object: KubeObject): boolean => isClaim(object) && !deletesVolumes;
  return {
    outcomes,
    live,
    obsolete: others.filter((object) => !isRetained(object)),
    retainedClaims: others.filter(isRetained),
  };
}

export const isChanged = ({ outcomes }: Plan, object: KubeObject): boolean =>
  outcomes.get(idOf(object)) !== 'unchanged';

/** Parts of a workload, by the names that users know from Compose. */
function aspectsOf(workload: KubeObject): Readonly<Record<string, unknown>> {
  const { volumes, containers } = templateOf(workload).spec!;
  const { image, env, envFrom, command, args, ports, readinessProbe, resources, volumeMounts } =
    containers[0]!;
  return {
    image,
    environment: [env, envFrom],
    command: [command, args],
    mounts: [volumes, volumeMounts],
    ports,
    healthcheck: readinessProbe?.exec && readinessProbe,
    // A rollback applies the template with the API's defaults.
    resources: resources ?? {},
    replicas: workload.spec?.replicas,
    schedule: [workload.spec?.['schedule'], workload.spec?.['timeZone']],
  };
}

const ASPECTS: Readonly<Record<string, string>> = {
  Ingress: 'hosts',
  Service: 'ports',
  NetworkPolicy: 'networks',
};

function updateStep(plan: Plan, service: AppService, gone: readonly KubeObject[]): PlanStep {
  const { workload } = service;
  const before = plan.live.get(idOf(workload));
  const applied = before && lastAppliedOf(before);
  const old = aspectsOf(applied ?? workload);
  const now = aspectsOf(workload);
  const others = [
    ...objectsOfService(service).filter((object) => isChanged(plan, object)),
    ...gone,
  ];
  const changed = Object.keys(now).filter((key) => !isDeepStrictEqual(old[key], now[key]));
  const isReplaced = before !== undefined && revisionOf(before) !== revisionOf(workload);
  // Nothing else in the line would tell that the pods are replaced, as after an upgrade of Skein.
  const isUnexplained =
    isReplaced && changed.every((key) => key === 'replicas') && workload.kind !== 'CronJob';
  const aspects = new Set([
    ...changed,
    ...(isUnexplained ? ['settings'] : []),
    ...others.flatMap(({ kind }) => ASPECTS[kind] ?? []),
  ]);
  const { type } = workload.spec?.strategy ?? {};
  const step = serviceStep('update', `${service.key}: ${[...aspects].join(', ') || 'settings'}`);
  if (isReplaced && type === 'Recreate')
    return { ...step, effect: 'it stops before the new version starts' };
  return isUnexplained ? { ...step, effect: 'it restarts' } : step;
}

export const claimText = ({ metadata, spec }: KubeObject): string =>
  `volume ${metadata.name}, ${(spec as { resources: { requests: { storage: string } } }).resources.requests.storage}`;

/** Where the files of a new volume come from, unless the file names the volume. */
function originText(plan: Plan, { folders = [] }: Application, claim: KubeObject): string {
  const folder = folders.find((one) => one.claim === claim);
  if (folder?.exists === false)
    return `: for the data of ${folder.shown}, which does not exist, so it starts empty`;
  const owner = anonymousOwnerOf(claim);
  if (owner === undefined) return '';
  const loss = knownServices(plan).has(owner.service)
    ? ', without the files that its present container has there'
    : '';
  return `: for ${owner.path} of ${owner.service}${loss}`;
}

const knownServices = ({ live }: Plan): ReadonlySet<string> =>
  new Set([...live.values()].filter((one) => !isUpload(one)).map(serviceNameOf));

export const addedServices = (plan: Plan, { services }: Application): readonly string[] =>
  services.map(({ name }) => name).filter((name) => !knownServices(plan).has(name));

export function removedServices({ obsolete }: Plan, { services }: Application): readonly string[] {
  const names = obsolete
    .filter((object) => !isUpload(object) && !isClaim(object))
    .map(serviceNameOf);
  return [...new Set(names)].filter((name) => !services.some((service) => service.name === name));
}

/** How the files of bind mounts reach the cluster, as far as this deployment changes that. */
function bindSteps(plan: Plan, { folders = [], services }: Application): readonly PlanStep[] {
  const copies = folders
    .filter(({ exists, claim }) => exists && isCopyDue(plan.live.get(idOf(claim))))
    .map(({ shown, claim }) =>
      filesStep('copy', `${shown} into volume ${claim.metadata.name}: data, copied only this once`),
    );
  const others = services.flatMap(({ key, workload, binds }) =>
    binds
      .filter(({ upload = idOf(workload) }) => plan.outcomes.get(upload) !== 'unchanged')
      .map(({ path, machine }) =>
        machine === undefined
          ? filesStep('upload', `${path} for ${key}: configuration, updated by each deployment`)
          : filesStep('mount', `${path} for ${key}: stays on ${machine}`),
      ),
  );
  return [...copies, ...others];
}

/** One step for each volume and service that changes. Empty if nothing does. */
export function planSteps(
  plan: Plan,
  app: Application,
  reruns: ReadonlySet<string> = new Set(),
): readonly PlanStep[] {
  const known = knownServices(plan);
  // Earlier revisions still need their uploads, which are removed in passing.
  const obsolete = plan.obsolete.filter((object) => !isUpload(object));
  const volumes = app.claims
    .filter((claim) => isChanged(plan, claim))
    .map((claim) =>
      plan.live.has(idOf(claim))
        ? volumeStep('update', claimText(claim))
        : volumeStep('create', `${claimText(claim)}${originText(plan, app, claim)}`),
    );
  const services = app.services.flatMap((service) => {
    const { key, name, workload } = service;
    const gone = obsolete.filter((object) => serviceNameOf(object) === name);
    if (gone.length === 0 && !objectsOfService(service).some((object) => isChanged(plan, object))) {
      if (reruns.has(name)) return serviceStep(workload.kind === 'Job' ? 'run' : 'restart', key);
      return isStopped(plan.live.get(idOf(workload))) ? serviceStep('start', key) : [];
    }
    if (workload.kind === 'Job' && isChanged(plan, workload)) return serviceStep('run', key);
    return known.has(name) ? updateStep(plan, service, gone) : serviceStep('create', key);
  });
  const removed = removedServices(plan, app).map((name) => serviceStep('remove', name));
  const deleted = obsolete
    .filter(isClaim)
    .map((claim) => volumeStep('delete', `${claimText(claim)}, with its data`));
  const stopped = handoversOf(plan.live, app).map(({ from, to }) =>
    serviceStep('stop', `${serviceNameOf(from)}: before ${to.key} takes over its volume`),
  );
  const superseded = app.services
    .filter((service) => predecessorsOf(plan.live, service).length > 0)
    .map(({ key }) => serviceStep('stop', `${key}: before its new version starts`));
  const steps = [
    ...volumes,
    ...bindSteps(plan, app),
    ...stopped,
    ...superseded,
    ...services,
    ...removed,
    ...deleted,
  ];
  const leftOut = Object.entries(app.leftOut ?? {}).map(([key, reason]) =>
    serviceStep('omit', `${key}: ${reason}`),
  );
  return steps.length === 0 ? [] : [...leftOut, ...steps];
}

const detailOf = ({ text, effect }: PlanStep): string =>
  effect === undefined ? text : `${text}; ${effect}`;

export const planText = (steps: readonly PlanStep[]): string =>
  formatTable(steps.map((step) => [step.action, detailOf(step)]));

export const describeStep = (step: PlanStep): string => `${step.action} ${detailOf(step)}`;

/** What happens to the services, in one line. */
export const summaryOf = (steps: readonly PlanStep[]): string =>
  steps
    .filter(({ target, action }) => target === 'service' && action !== 'omit')
    .map(({ action, text }) => `${action} ${text}`)
    .join('; ');
