// Notices that a service would get a new, empty volume in place of one with data, as after a volume is renamed.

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
    if (lines.length > 0)
      await objects.patch(claim, { metadata: { annotations: { [MOUNTED_AT]: lines.join('\n') } } });
  }
}

export interface ReplacedVolume extends Mount {
  /** The claim with the data. */
  readonly former: string;
}

/** A service may be renamed together with its volume, so the mounts of services that are gone count too. */
function changedMounts(
  app: Application,
  { live }: Pick<Plan, 'live'>,
  before: readonly Mount[],
): readonly ReplacedVolume[] {
  const after = app.services.flatMap(({ workload }) => mountsOf(workload));
  const remains = (service: string): boolean =>
    app.inactiveServices.includes(service) || app.services.some(({ name }) => name === service);
  const exists = (claim: string): boolean => live.has(`PersistentVolumeClaim/${claim}`);
  return after.flatMap((mount) => {
    const former = before.find(
      ({ service, path, claim }) =>
        path === mount.path &&
        exists(claim) &&
        (service === mount.service || !remains(service)) &&
        !after.some(
          (one) => one.claim === claim && (one.service === mount.service || !remains(service)),
        ),
    );
    return former === undefined ? [] : { ...mount, former: former.claim };
  });
}

/** The mounts that would get a new, empty volume. */
export function replacedVolumes(
  app: Application,
  plan: Pick<Plan, 'live'>,
): readonly ReplacedVolume[] {
  const deployed = [...plan.live.values()];
  const before = [
    ...deployed.filter(isWorkload).flatMap(mountsOf),
    ...deployed.filter(isClaim).flatMap(notedMounts),
  ];
  const isNew = (claim: string): boolean =>
    app.claims.some((one) => one.metadata.name === claim && !plan.live.has(idOf(one))) &&
    !app.folders?.some(
      (folder) => folder.claim.metadata.name === claim && folder.fingerprint !== '',
    );
  return changedMounts(app, plan, before).filter(({ claim }) => isNew(claim));
}

/** A change to a volume that exists is often meant, as after a restore. After a rollback it may repeat a mistake. */
export function warnOfSwitchedVolumes(
  app: Application,
  plan: Pick<Plan, 'live'>,
  terminal: Terminal,
): void {
  const before = [...plan.live.values()].filter(isWorkload).flatMap(mountsOf);
  for (const { service, path, claim, former } of changedMounts(app, plan, before))
    if (plan.live.has(`PersistentVolumeClaim/${claim}`))
      terminal.err(
        warningLine(
          'data-stays',
          `${service} gets the existing volume ${claim} at ${path}. Its present data stays in volume ${former}.`,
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
      ({ service, path, claim, former }) =>
        `${service} would get the new, empty volume ${claim} at ${path}, and not its data in volume ${former}. To keep the data, mount a volume with \`name: ${former}\`.`,
    )
    .join('\n');
  if (terminal.isInteractive) return confirm(terminal, `${facts}\nTo start empty, type yes: `);
  throw refused(`${facts}\nNothing was changed. To start empty, add --empty-volumes.`);
}
