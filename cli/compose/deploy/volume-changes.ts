// Notices that a path of a service would no longer show its data, as after a volume is renamed or mounted elsewhere.

import { confirm } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { Application, KubeObject } from '../translate/context.ts';
import { containerPath } from '../translate/extension.ts';
import { idOf } from '../translate/translate.ts';
import { templateOf } from '../translate/pod-template.ts';
import { isClaim, isWorkload, serviceNameOf, type Plan } from './plan.ts';
import type { ProjectObjects } from './project-objects.ts';
import { warningLine } from '../../shell/warnings.ts';

/** On a claim that has outlasted its services: where they mounted it, as `SERVICE:PATH` lines. */
const MOUNTED_AT = 'skein.dev/compose-mounted-at';

interface Mount {
  readonly service: string;
  readonly path: string;
  readonly claim: string;
}

function mountsOf(workload: KubeObject): readonly Mount[] {
  const { containers, volumes = [] } = templateOf(workload).spec!;
  return (containers[0]!.volumeMounts ?? []).flatMap(({ name, mountPath }) => {
    const claim = volumes.find((volume) => volume.name === name)?.persistentVolumeClaim?.claimName;
    return claim === undefined
      ? []
      : { service: serviceNameOf(workload), path: containerPath(mountPath), claim };
  });
}

const notedMounts = ({ metadata }: KubeObject): readonly Mount[] =>
  [...(metadata.annotations?.[MOUNTED_AT] ?? '').matchAll(/^([^:]+):(.+)$/gm)].map(
    ([, service, path]) => ({
      service: service!,
      path: path!,
      claim: metadata.name,
    }),
  );

/** Before the workloads are removed, so that the next deployment knows what they mounted. */
export async function noteMountPaths(
  objects: ProjectObjects,
  owned: readonly KubeObject[],
): Promise<void> {
  const mounts = owned.filter(isWorkload).flatMap(mountsOf);
  for (const claim of owned.filter(isClaim)) {
    const lines = mounts
      .filter((one) => one.claim === claim.metadata.name)
      .map(({ service, path }) => `${service}:${path}`);
    // A claim that its service has given up keeps no note.
    const isGivenUp = notedMounts(claim).some(({ service }) =>
      owned.some((one) => isWorkload(one) && serviceNameOf(one) === service),
    );
    if (lines.length > 0 || isGivenUp)
      await objects.patch(claim, {
        metadata: { annotations: { [MOUNTED_AT]: lines.join('\n') || null } },
      });
  }
}

export interface ReplacedVolume {
  readonly service: string;
  /** It has data now, and would show none. */
  readonly path: string;
  /** The claim with the data, and where it is mounted now. */
  readonly former: Mount;
  /** The mount that would cover the path. */
  readonly next: Mount | undefined;
}

const isWithin = (outer: string, inner: string): boolean =>
  inner === outer || inner.startsWith(outer.replace(/\/?$/, '/'));

/** Whether the path would have files from elsewhere: an upload, a machine's folder or an NFS server. */
function hasOtherSource(workload: KubeObject, path: string): boolean {
  const { containers, volumes = [] } = templateOf(workload).spec!;
  return (containers[0]!.volumeMounts ?? []).some(({ name, mountPath }) => {
    const { persistentVolumeClaim, emptyDir } = volumes.find((one) => one.name === name) ?? {};
    return (
      isWithin(containerPath(mountPath), path) && (persistentVolumeClaim ?? emptyDir) === undefined
    );
  });
}

/** What takes the place of each former mount, and of the folders in it that get volumes of their own. */
function changedMounts(
  app: Application,
  { live }: Pick<Plan, 'live'>,
  before: readonly Mount[],
): readonly ReplacedVolume[] {
  const after = app.services.flatMap(({ workload }) => mountsOf(workload));
  const remains = (service: string): boolean =>
    app.inactiveServices.includes(service) || app.services.some(({ name }) => name === service);
  const coverOf = (mounts: readonly Mount[], service: string, path: string): Mount | undefined =>
    mounts
      .filter((one) => one.service === service && isWithin(one.path, path))
      .toSorted((a, b) => b.path.length - a.path.length)[0];
  const changesOf = (former: Mount): readonly ReplacedVolume[] => {
    const { service, path, claim } = former;
    // A service may be renamed together with its volume.
    if (!remains(service))
      return after.some((one) => one.claim === claim)
        ? []
        : after
            .filter((next) => isWithin(next.path, path))
            .map((next) => ({ service: next.service, path, former, next }));
    const workload = app.services.find(({ name }) => name === service)?.workload;
    if (workload === undefined) return [];
    const below = after
      .filter((one) => one.service === service && one.path !== path)
      .filter((one) => coverOf(before, service, one.path) === former)
      .map((next) => ({ service, path: next.path, former, next }));
    const next = coverOf(after, service, path);
    if (next?.claim === claim && next.path === path) return below;
    // The service has only stopped using a volume that others keep.
    const isLeftToOthers = after.some((one) => one.claim === claim && one.service !== service);
    if (next === undefined && (isLeftToOthers || hasOtherSource(workload, path))) return below;
    return [{ service, path, former, next }];
  };
  return before
    .filter(({ claim }) => live.has(`PersistentVolumeClaim/${claim}`))
    .flatMap(changesOf);
}

/** The paths that would show no data: they would get a new volume, none, or another folder of the same volume. */
export function replacedVolumes(
  app: Application,
  plan: Pick<Plan, 'live'>,
): readonly ReplacedVolume[] {
  const deployed = [...plan.live.values()];
  const mounted = deployed.filter(isWorkload).flatMap(mountsOf);
  const isDeployed = ({ service }: Mount): boolean =>
    deployed.some((one) => isWorkload(one) && serviceNameOf(one) === service);
  const noted = deployed
    .filter(isClaim)
    .flatMap(notedMounts)
    .filter((one) => !isDeployed(one));
  const isNew = (claim: string): boolean =>
    app.claims.some((one) => one.metadata.name === claim && !plan.live.has(idOf(one))) &&
    !app.folders?.some(
      (folder) => folder.claim.metadata.name === claim && folder.fingerprint !== '',
    );
  return changedMounts(app, plan, [...mounted, ...noted]).filter(({ path, former, next }) => {
    if (next === undefined || isNew(next.claim)) return true;
    return next.claim === former.claim && path === former.path;
  });
}

export function replacementText({ service, path, former, next }: ReplacedVolume): string {
  const data = `and not its data in volume ${former.claim}.`;
  if (next === undefined) return `${service} would have no volume at ${path}, ${data}`;
  if (next.claim === former.claim)
    return `${service} would mount volume ${next.claim} at ${next.path}, so ${path} would no longer show its data.`;
  return `${service} would get the new, empty volume ${next.claim} at ${path}, ${data}`;
}

/** A change to a volume that exists is often meant, as after a restore. After a rollback it may repeat a mistake. */
export function warnOfSwitchedVolumes(
  app: Application,
  plan: Pick<Plan, 'live'>,
  terminal: Terminal,
): void {
  const before = [...plan.live.values()].filter(isWorkload).flatMap(mountsOf);
  for (const { service, path, former, next } of changedMounts(app, plan, before))
    if (next?.claim !== former.claim && plan.live.has(`PersistentVolumeClaim/${next?.claim}`))
      terminal.err(
        warningLine(
          'data-stays',
          `${service} gets the existing volume ${next!.claim} at ${path}. Its present data stays in volume ${former.claim}.`,
        ),
      );
}

/** Asks at a terminal, and otherwise refuses. */
export async function confirmEmptyVolumes(
  replaced: readonly ReplacedVolume[],
  terminal: Terminal,
): Promise<void> {
  if (replaced.length === 0) return;
  const facts = replaced
    .map(
      (one) =>
        `${replacementText(one)} To keep the data, mount a volume with \`name: ${one.former.claim}\` at ${one.former.path}.`,
    )
    .join('\n');
  if (terminal.isInteractive) return confirm(terminal, `${facts}\nTo start empty, type yes: `);
  throw refused(`${facts}\nNothing was changed. To start empty, add --empty-volumes.`);
}
