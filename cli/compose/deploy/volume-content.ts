// Prepares the new volumes of a Compose project before any service starts: has them created on one machine, and
// fills each with its data folder, or with the files and the owner that the image has at its mount point,
// as Docker does.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { asFailure, isForbidden, refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { COMPLETE, contentPatch, contentStateOf, PENDING } from '../../storage/content-state.ts';
import { literal } from '../translate/container.ts';
import type { Application, AppService, DataFolder, KubeObject } from '../translate/context.ts';
import { compact, objectName } from '../translate/names.ts';
import { idOf } from '../translate/translate.ts';
import { templateOf } from '../translate/pod-template.ts';
import { copiedState, copyFolder, isCopyDue, staleCopyWarning } from './folder-copies.ts';
import { helperPod, runHelperPod, type HelperOutcome } from './helper-pod.ts';
import type { Plan } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';
import { requestOf } from './placement-check.ts';

const TARGET = '/.skein-volume';
const LACKS_PROGRAMS = 127;
/**
 * A volume that has files is left as it is, unless they are those of an interrupted copy. Databases refuse a directory
 * with `lost+found`.
 */
export const FILL_SCRIPT = `rmdir "$2/lost+found" 2>/dev/null
[ -d "$1" ] || exit 0
marker="$2/.skein-copying"
for entry in "$2"/* "$2"/.[!.]* "$2"/..?*; do
  if [ -e "$entry" ] || [ -L "$entry" ]; then [ -e "$marker" ] || exit 0; fi
done
command -v cp >/dev/null && command -v rm >/dev/null || { echo the image lacks cp or rm; exit ${LACKS_PROGRAMS}; }
true >"$marker" && cp -a "$1/." "$2/" && rm "$marker" || { echo the copy is incomplete; exit 1; }`;

const claimsOf = (services: readonly AppService[]): readonly string[] => [
  ...new Set(services.flatMap(({ claims }) => claims.map(({ claim }) => claim))),
];

/** The services with volumes, grouped so that no two groups share a volume. Each group keeps the start order. */
export function volumeGroups(services: readonly AppService[]): readonly (readonly AppService[])[] {
  let groups: (readonly AppService[])[] = [];
  for (const service of services.filter(({ claims }) => claims.length > 0)) {
    const own = claimsOf([service]);
    const joined = groups.filter((group) => claimsOf(group).some((claim) => own.includes(claim)));
    const members = new Set([...joined.flat(), service]);
    groups = [
      ...groups.filter((group) => !joined.includes(group)),
      services.filter((one) => members.has(one)),
    ];
  }
  return groups;
}

/** All claims of the group and all its constraints, so that the volumes are created where every service can run. */
function placementOf(group: readonly AppService[]): Pick<PodSpec, 'affinity' | 'volumes'> {
  const matchExpressions = group.flatMap(
    ({ workload }) =>
      templateOf(workload).spec!.affinity?.nodeAffinity
        ?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms[0]?.matchExpressions ??
      [],
  );
  const required = { nodeSelectorTerms: [{ matchExpressions }] };
  return {
    volumes: claimsOf(group).map((claimName) => ({
      name: objectName(claimName),
      persistentVolumeClaim: { claimName },
    })),
    ...(matchExpressions.length > 0 && {
      affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } },
    }),
  };
}

type VolumeStep =
  /** The pod copies the image's directory into the claim. */
  | {
      readonly type: 'image';
      readonly pod: KubeObject;
      readonly claim: string;
      readonly directory: string;
    }
  | { readonly type: 'folder'; readonly claim: string; readonly folder: DataFolder }
  /** The pod only makes the scheduler choose the machine. */
  | { readonly type: 'place'; readonly pod: KubeObject };

/** `directory` may be empty, which only makes the volume fit for a database. */
function fillPod(
  group: readonly AppService[],
  service: AppService,
  claim: string,
  directory: string,
): KubeObject {
  const container = compact({
    resources: templateOf(service.workload).spec!.containers[0]!.resources,
    command: ['/bin/sh', '-c', FILL_SCRIPT, 'sh', literal(directory), TARGET],
    securityContext: { runAsUser: 0 },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    volumeMounts: [{ name: objectName(claim), mountPath: TARGET }],
  });
  return helperPod(service, 'copy', placementOf(group), container);
}

/** The claims of the group that have no volume yet. */
const unplacedClaims = (
  group: readonly AppService[],
  app: Application,
  { live }: Plan,
): readonly string[] =>
  claimsOf(group).filter((claim) => {
    const found = live.get(`PersistentVolumeClaim/${claim}`);
    // A claim whose volume is in another zone is not bound in this one, but its service is deployed.
    const isUnused =
      found?.status?.phase !== 'Bound' && !group.some(({ workload }) => live.has(idOf(workload)));
    return (
      app.claims.some(({ metadata }) => metadata.name === claim) &&
      (found === undefined || isUnused)
    );
  });

/** A pod that fits only where these groups all do: with their volumes, their constraints, and what the new ones reserve. */
function gatheringPod(placed: readonly AppService[], added: readonly AppService[]): KubeObject {
  const reserved = (resource: string): number =>
    added.reduce(
      (sum, { workload }) =>
        sum + (workload.spec?.replicas ?? 1) * requestOf(templateOf(workload).spec!, resource),
      0,
    );
  const requests = {
    cpu: `${Math.ceil(1_000 * reserved('cpu'))}m`,
    memory: String(reserved('memory')),
  };
  const reserves = reserved('cpu') + reserved('memory') > 0;
  return helperPod(
    added[0]!,
    'place',
    placementOf([...placed, ...added]),
    reserves ? { resources: { requests } } : {},
  );
}

/**
 * Creates the project's new volumes on one machine, beside those that it has. With volumes on several machines, the loss
 * of any would stop it. A group that does not fit there goes elsewhere.
 */
async function gatherVolumes(
  groups: readonly (readonly AppService[])[],
  isNew: (group: readonly AppService[]) => boolean,
  run: (pod: KubeObject) => Promise<FillOutcome>,
): Promise<void> {
  const added = groups.filter(isNew);
  if (groups.length < 2 || added.length === 0) return;
  const fits = async (
    placed: readonly AppService[],
    more: readonly AppService[],
  ): Promise<boolean> => (await run(gatheringPod(placed, more))).type !== 'unschedulable';
  let anchor = groups.find((group) => !isNew(group)) ?? [];
  if ((await fits(anchor, added.flat())) || groups.length === 2) return;
  for (const group of added) if ((await fits(anchor, group)) && anchor.length === 0) anchor = group;
}

/** The steps for a group, in order. The first service that mounts a new volume gives it its files. */
export function volumeSteps(
  group: readonly AppService[],
  app: Application,
  { live }: Plan,
): readonly VolumeStep[] {
  const folderOf = (claim: string): DataFolder | undefined =>
    app.folders?.find((one) => one.claim.metadata.name === claim);
  const isNew = (claim: string): boolean => {
    if (!app.claims.some(({ metadata }) => metadata.name === claim)) return false;
    const found = live.get(`PersistentVolumeClaim/${claim}`);
    if (found === undefined || folderOf(claim) !== undefined) return isCopyDue(found);
    if (contentStateOf(found) !== undefined) return contentStateOf(found) === PENDING;
    // Earlier releases recorded no state. A claim whose volume is in another zone is not bound in this one.
    const isMounted = group.some(
      (one) => live.has(idOf(one.workload)) && claimsOf([one]).includes(claim),
    );
    return found.status?.phase !== 'Bound' && !isMounted;
  };
  const fresh = claimsOf(group).filter(isNew);
  const fills = fresh.flatMap((claim): readonly VolumeStep[] => {
    const folder = folderOf(claim);
    if (folder?.exists === true) return [{ type: 'folder', claim, folder }];
    const [first] = group.flatMap((service) =>
      service.claims.flatMap(({ claim: name, initialContent = folder && '' }) =>
        name === claim && initialContent !== undefined
          ? { service, directory: initialContent }
          : [],
      ),
    );
    if (first === undefined) return [];
    const { service, directory } = first;
    return [{ type: 'image', pod: fillPod(group, service, claim, directory), claim, directory }];
  });
  const needsPlacing = fills.length === 0 && fresh.length > 0 && group.length > 1;
  return needsPlacing
    ? [{ type: 'place', pod: helperPod(group[0]!, 'place', placementOf(group)) }]
    : fills;
}

/** `forbidden`: a role, a quota or Pod Security allows no such pod. */
type FillOutcome = HelperOutcome | { readonly type: 'forbidden'; readonly message: string };

/**
 * What follows a copy of the image's files. `stop`: another attempt may succeed, and the service must not write to the
 * volume before that. `later`: the rollout will say why no pod can run. `without`: the image cannot copy its files.
 */
export function afterFill(outcome: FillOutcome): 'done' | 'stop' | 'later' | 'without' {
  if (outcome.type === 'succeeded') return 'done';
  if (outcome.type === 'unschedulable') return 'later';
  if (outcome.type === 'forbidden') return 'without';
  const exit = outcome.type === 'failed' ? outcome.exit : undefined;
  // The container does not start if the image has no shell.
  return exit?.reason === 'StartError' || exit?.exitCode === LACKS_PROGRAMS ? 'without' : 'stop';
}

/** Throws unless the services may start. Returns a warning for each volume that lacks files which a user may expect. */
export async function prepareVolumes(
  objects: ProjectObjects,
  app: Application,
  plan: Plan,
  signal: AbortSignal,
  terminal?: Terminal,
): Promise<readonly string[]> {
  const warnings = (app.folders ?? []).flatMap((folder) => {
    const found = plan.live.get(idOf(folder.claim));
    return (found && staleCopyWarning(folder, found, app.namespace)) ?? [];
  });
  const record = (name: string, state: string): Promise<void> =>
    objects.patch(
      { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name } },
      contentPatch(state),
    );
  const run = (pod: KubeObject): Promise<FillOutcome> =>
    runHelperPod(objects, pod, signal).catch((error: unknown) => {
      if (!isForbidden(error)) throw error;
      return {
        type: 'forbidden',
        message: `its pod is forbidden: ${asFailure(error).message}`,
      } as const;
    });
  const fill = async ({
    pod,
    claim,
    directory,
  }: Extract<VolumeStep, { type: 'image' }>): Promise<void> => {
    const outcome = await run(pod);
    const next = afterFill(outcome);
    const why = 'message' in outcome ? outcome.message.trim() : '';
    if (next === 'stop')
      throw refused(
        outcome.type === 'no-image'
          ? `The image for volume ${claim} cannot be pulled: ${why}\nNo service was changed. Correct its \`image\`, or set x-skein.pull_secret if the image is private.`
          : `Volume ${claim} did not get the files that the image has in ${directory}: ${why}\nNo service was changed. Deploy again, or mount the volume with \`nocopy\`.`,
      );
    if (next !== 'done' && directory !== '')
      warnings.push(
        `volume ${claim} starts without the files that the image has in ${directory}: ${why}`,
      );
    // A folder that appears later must not be copied over what the service has written.
    if (directory === '') await record(claim, `${COMPLETE}:`);
    else if (next !== 'later') await record(claim, COMPLETE);
  };
  const groups = volumeGroups(app.services).map((group) => ({
    group,
    steps: volumeSteps(group, app, plan),
  }));
  // A claim is bound by the first pod of its group, and then no longer looks new.
  for (const step of groups.flatMap(({ steps }) => steps))
    if (step.type === 'folder' || (step.type === 'image' && step.directory !== ''))
      await record(step.claim, PENDING);
  await gatherVolumes(
    groups.map(({ group }) => group),
    (group) => unplacedClaims(group, app, plan).length === claimsOf(group).length,
    run,
  );
  const results = await Promise.allSettled(
    groups.map(async ({ steps }) => {
      for (const step of steps) {
        if (step.type === 'image') await fill(step);
        if (step.type === 'place') await run(step.pod);
      }
    }),
  );
  for (const result of results) if (result.status === 'rejected') throw result.reason;
  // One at a time, for the progress bar. The time that a copy needs depends on its size, so no timeout applies.
  const interrupted = terminal?.interrupted ?? signal;
  for (const { group, steps } of groups) {
    for (const { claim, folder } of steps.filter((step) => step.type === 'folder')) {
      const placement = placementOf(group);
      await copyFolder(folder, { objects, services: group, placement, interrupted, terminal });
      await record(claim, copiedState(folder));
    }
  }
  return warnings;
}
