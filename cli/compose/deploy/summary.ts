// Waits until the routes of a Compose project are served, and prints each service's state and URLs.

import type { Pod, PodTemplateSpec, Service } from 'kubernetes-types/core/v1.d.ts';
import type { Ingress, IngressClass } from 'kubernetes-types/networking/v1.d.ts';
import type { FindingObject } from '../../../actors/index.ts';
import { listFindings } from '../../client/findings.ts';
import { findingText } from '../../output/finding-text.ts';
import { formatTable } from '../../output/table.ts';
import { refused } from '../../shell/failure.ts';
import type { AppService, KubeObject } from '../translate/context.ts';
import { SERVICE_LABEL } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { claimText, isChanged } from './plan.ts';
import { hasFailed, isComplete } from './progress.ts';
import { isOptional, type Rollout } from './rollout-state.ts';
import { NOT_SERVED, restrictionsOf, urlsOfIngress } from '../translate/ingresses.ts';
import { templateOf } from '../translate/pod-template.ts';
import { servicePortUrls } from '../../output/route-urls.ts';
import { addedSettingsWarning } from './added-settings.ts';
import { waitOptionally } from './optional-wait.ts';
import { warningLine } from '../../shell/warnings.ts';
import { hasCondition } from '../../client/common-fields.ts';

/** The time that a route has to get an address, and then its first certificate. */
const ROUTE_TIMEOUT_MS = 30_000;
const RECENT_CRASH_MS = 300_000;
const ACME_COMMAND =
  'skein annotate ingressclass skein acme.skein.dev/server=letsencrypt acme.skein.dev/terms=agreed';

const isServed = (route: KubeObject | undefined): boolean =>
  route?.spec?.type === 'NodePort' ||
  ((route as Ingress | undefined)?.status?.loadBalancer?.ingress ?? []).length > 0;

function urlsOf(route: KubeObject): readonly string[] {
  if (route.kind === 'Ingress') return urlsOfIngress(route);
  const { type, ports = [] } = (route as Service).spec!;
  if (type === 'NodePort')
    return ports.map(({ port, nodePort }) => `port ${port} at node port ${nodePort}`);
  return servicePortUrls(route as Service).map(({ url }) => url);
}

function stateText(workload: KubeObject): string {
  const { kind, spec = {}, status = {} } = workload;
  if (kind === 'CronJob') return spec['suspend'] === true ? 'manual' : 'scheduled';
  if (kind === 'Job' && hasFailed(workload)) return 'failed';
  if (kind === 'Job') return isComplete(workload) ? 'completed' : 'running';
  const [ready = 0, wanted = 0] =
    kind === 'DaemonSet'
      ? [status.numberReady, status.desiredNumberScheduled]
      : [status.readyReplicas, spec.replicas];
  // A pod that has completed counts as available, and not as ready.
  const available = status.availableReplicas ?? status.numberAvailable ?? 0;
  return ready === 0 && available > 0 ? 'completed' : `${ready}/${wanted} ready`;
}

/** A mistaken command can make a worker exit with 0, which Compose takes for success. */
export function completionWarning(
  key: string,
  before: KubeObject | undefined,
  now: KubeObject,
): string | undefined {
  if (now.kind === 'Job' || stateText(now) !== 'completed') return undefined;
  const advice = `If it should run, see \`skein compose logs ${key}\``;
  if ((before?.status?.readyReplicas ?? before?.status?.numberReady ?? 0) > 0)
    return `${key} was running, and its new version has exited with 0. ${advice}, and undo the deployment with \`skein compose rollback\`.`;
  const [container] =
    (now.spec?.['template'] as PodTemplateSpec | undefined)?.spec?.containers ?? [];
  if (container?.ports !== undefined) return `${key} has ports, but has exited with 0. ${advice}.`;
  return (
    container?.readinessProbe && `${key} has a health check, but has exited with 0. ${advice}.`
  );
}

/** A container that runs for some seconds between its crashes counts as ready. */
export function crashWarning(key: string, pods: readonly Pod[], nowMs: number): string | undefined {
  const crashed = pods.find(({ metadata, status }) => {
    const { exitCode = 0, finishedAt = '' } =
      status?.containerStatuses?.[0]?.lastState?.terminated ?? {};
    const isRecent = nowMs - Date.parse(finishedAt) < RECENT_CRASH_MS;
    return exitCode !== 0 && isRecent && metadata?.deletionTimestamp === undefined;
  });
  return (
    crashed &&
    `${key} has crashed within the last 5 minutes, and was restarted: see \`skein logs -n ${crashed.metadata!.namespace} ${crashed.metadata!.name} --previous\`.`
  );
}

/** The loss of that machine stops such a service, whatever its number of replicas. */
export function sharedMachineText(
  { key, claims }: AppService,
  pods: readonly Pod[],
): string | undefined {
  const machines = pods
    .filter((pod) => hasCondition(pod, 'Ready') && pod.metadata?.deletionTimestamp === undefined)
    .map(({ spec }) => spec?.nodeName);
  if (machines.length < 2 || new Set(machines).size > 1) return undefined;
  const names = [...new Set(claims.map(({ claim }) => claim))];
  const why =
    names.length === 0
      ? 'no other machine could take them'
      : `they share ${names.length === 1 ? 'volume' : 'the volumes'} ${names.join(', ')}. With files on NFS or in a bucket, they would be spread`;
  return `The ${machines.length} replicas of ${key} all run on ${machines[0]}, because ${why}.\n`;
}

/** A container that exits at once may have been ready for a moment, which has ended the wait for it. */
export const isDownAfterCrash = (workload: KubeObject, pods: readonly Pod[]): boolean =>
  workload.kind !== 'Job' &&
  /^0\/[1-9]/.test(stateText(workload)) &&
  pods.some(({ metadata, status }) => {
    const { state, lastState } = status?.containerStatuses?.[0] ?? {};
    const { exitCode = 0 } = state?.terminated ?? lastState?.terminated ?? {};
    return exitCode !== 0 && metadata?.deletionTimestamp === undefined;
  });

/** Waits for the certificates of a new Ingress, if the cluster orders any. Returns a warning if one is missing. */
async function certificateWarning(
  rollout: Rollout,
  ingress: KubeObject,
  answered: Promise<boolean>,
): Promise<string | undefined> {
  const { objects, plan } = rollout;
  const { tls = [] } = (ingress as Ingress).spec!;
  const lacking = async (): Promise<readonly string[]> => {
    const secrets = await Promise.all(
      tls.map(({ secretName }) => objects.get('Secret', secretName!)),
    );
    return tls.flatMap(({ hosts = [] }, index) => (secrets[index] === undefined ? hosts : []));
  };
  const [initial, ingressClass, isAnswering] = await Promise.all([
    lacking(),
    objects.get<IngressClass>('IngressClass', 'skein').catch(() => null),
    answered,
  ]);
  if (initial.length === 0 || !isAnswering) return undefined;
  const hasAcme =
    ingressClass === null ||
    ingressClass?.metadata?.annotations?.['acme.skein.dev/server'] !== undefined;
  const hosts = await waitOptionally(rollout, lacking, {
    until: ({ length }) => length === 0 || !hasAcme || !isChanged(plan, ingress),
    initial,
    timeoutMs: ROUTE_TIMEOUT_MS,
  });
  if (hosts.length === 0) return undefined;
  const advice = hasAcme
    ? `The name must resolve to the machines; \`skein describe -n ${objects.namespace} ingress ${ingress.metadata.name}\` shows the order.`
    : `To get one from Let's Encrypt and agree to its terms, a cluster administrator runs:\n  ${ACME_COMMAND}`;
  return `${hosts.join(', ')} has no trusted certificate yet. ${advice}`;
}

/** A service after a deployment, as the JSON result has it. */
export interface ServiceResult {
  readonly name: string;
  /** Such as `2/2 ready`, `completed` or `scheduled`. */
  readonly state: string;
  readonly image: string;
  readonly urls: readonly string[];
  readonly volumes: readonly string[];
}

async function rowOf(
  rollout: Rollout,
  service: AppService,
  routes: readonly KubeObject[],
): Promise<{
  readonly result: ServiceResult;
  readonly row: readonly string[];
  readonly isDown: boolean;
  readonly note: string | undefined;
}> {
  const { key, workload, claims } = service;
  const volumes = [...new Set(claims.map(({ claim }) => `PersistentVolumeClaim/${claim}`))].flatMap(
    (id) => rollout.app.claims.find((one) => idOf(one) === id) ?? rollout.plan.live.get(id) ?? [],
  );
  const [live, pods] = await Promise.all([
    rollout.objects.get(workload.kind, workload.metadata.name),
    rollout.objects.list<Pod>('Pod', { [SERVICE_LABEL]: service.name }),
  ]);
  const warnings = [
    (live && completionWarning(key, rollout.plan.live.get(idOf(workload)), live)) ??
      crashWarning(key, pods, rollout.objects.client.clock.wallMs()),
    live && addedSettingsWarning(key, workload, live),
  ];
  for (const warning of warnings)
    if (warning !== undefined) rollout.terminal.err(warningLine('service-state', warning));
  const own = routes.filter((route) => service.routes.some((one) => idOf(one) === idOf(route)));
  const state = stateText(live ?? workload);
  const shown = own.flatMap((route) => {
    const notes = restrictionsOf(route).join(', ');
    return urlsOf(route).map((url) => (notes === '' ? url : `${url} (${notes})`));
  });
  const schedules = [workload, ...service.routes].flatMap(({ spec }) =>
    state === 'scheduled' && typeof spec?.['schedule'] === 'string' ? spec['schedule'] : [],
  );
  const result = {
    name: key,
    state,
    image: templateOf(workload).spec!.containers[0]!.image!,
    urls: own.filter((route) => !restrictionsOf(route).includes(NOT_SERVED)).flatMap(urlsOf),
    volumes: volumes.map(({ metadata }) => metadata.name),
  };
  return {
    result,
    note: sharedMachineText(service, pods),
    isDown:
      live !== undefined &&
      isChanged(rollout.plan, workload) &&
      !isOptional(rollout.app, service.name) &&
      isDownAfterCrash(live, pods),
    row: [key, state, [...shown, ...schedules, ...volumes.map(claimText)].join('   ')],
  };
}

const findingsAbout = (
  { objects, app }: Rollout,
  route: KubeObject,
): Promise<readonly FindingObject[]> =>
  listFindings(objects.client, app.namespace, { about: idOf(route), starting: 'true' }).catch(
    () => [],
  );

/** An Ingress has an address even if another one has its host, so the proxy's own verdict counts too. */
async function isAnswered(rollout: Rollout, route: KubeObject): Promise<boolean> {
  if (!isServed(route) || route.kind !== 'Ingress') return isServed(route);
  return (await findingsAbout(rollout, route)).every(
    ({ status }) => status.rule !== 'route-rejected',
  );
}

/** Throws if a changed service is down again, or if a route is not served, as when another object has its port. */
export async function printSummary(rollout: Rollout): Promise<readonly ServiceResult[]> {
  const { objects, app, terminal } = rollout;
  const wanted = app.services
    .flatMap(({ routes }) => routes)
    .filter(({ kind }) => kind !== 'CronJob');
  const routes = await Promise.all(
    wanted.map(
      async (route) =>
        (await waitOptionally(rollout, () => objects.get(route.kind, route.metadata.name), {
          until: isServed,
          timeoutMs: ROUTE_TIMEOUT_MS,
        })) ?? route,
    ),
  );
  // The API says whether a firewall closes a port, and a new Service had no node port when it was checked.
  for (const route of wanted.filter(({ spec }) => spec?.type === 'NodePort'))
    if (isChanged(rollout.plan, route)) await objects.patch(route, {});
  const answers = routes.map((route) => isAnswered(rollout, route));
  const warnings = await Promise.all(
    routes.flatMap((route, index) =>
      route.kind === 'Ingress' ? certificateWarning(rollout, route, answers[index]!) : [],
    ),
  );
  const verdicts = await Promise.all(answers);
  const served = routes.filter((_, index) => verdicts[index]);
  const rows = await Promise.all(app.services.map((service) => rowOf(rollout, service, served)));
  terminal.out(formatTable(rows.map(({ row }) => row)));
  for (const { note } of rows) if (note !== undefined) terminal.err(note);
  for (const warning of new Set(warnings))
    if (warning !== undefined) terminal.err(warningLine('no-certificate', warning));
  const unserved = routes.filter((route) => !served.includes(route));
  for (const route of unserved) {
    for (const finding of await findingsAbout(rollout, route))
      terminal.err(findingText(finding, rollout.objects.client.clock.wallMs()));
  }
  if (unserved.length > 0)
    throw refused(`The services run, but no machine serves ${unserved.map(idOf).join(', ')}.`);
  const down = rows.find(({ isDown }) => isDown)?.result.name;
  if (down !== undefined)
    throw refused(
      `${down} has crashed after its start: \`skein compose logs ${down}\` may say why, and \`skein compose rollback\` returns to an earlier version.`,
    );
  return rows.map(({ result }) => result);
}
