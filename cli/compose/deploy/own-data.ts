// Which services cannot simply go back to their old version, because only the new one may be able to read their data. Pure.

import { isLoneWriter, writtenVolumes } from '../../../actors/index.ts';
import type { Application, KubeObject } from '../translate/context.ts';
import { templateOf, writesData } from '../translate/pod-template.ts';

/** Whether the service's versions never use its volumes at the same time. */
export const writesAlone = (workload: KubeObject): boolean =>
  workload.kind === 'Deployment' ? isLoneWriter(workload) : writesData(workload);

const volumesOf = (workload: KubeObject): readonly string[] =>
  writtenVolumes(templateOf(workload).spec!);

/** Uploads that the versions of another service share are no data of one version. */
export function ownsData(workload: KubeObject, { services }: Application): boolean {
  const shared = services.flatMap((other) =>
    writesAlone(other.workload) ? [] : volumesOf(other.workload),
  );
  return writesAlone(workload) && volumesOf(workload).some((volume) => !shared.includes(volume));
}
