// A node's report to `skein doctor` about its container engine, its last probe and its local volumes.

import { ENGINE_UNAVAILABLE_TAINT } from '../../node/containers/node-status/node-report.ts';
import type { MachineSurvey } from '../../node/health/machine-survey.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isGeoVolume } from '../../objects/storage/geo-volumes.ts';
import { nodeOfLocalVolume } from '../../objects/storage/volume-claims.ts';
import type { NodeParts } from '../../resources/peer-parts.ts';

const VOLUMES_LIMIT = 64;

export async function surveyNode(
  node: string,
  view: Pick<ObjectView, 'get' | 'list'>,
  work: NodeParts | undefined,
): Promise<Pick<MachineSurvey, 'isEngineAway' | 'lastProbe' | 'missingVolumes'>> {
  if (work === undefined) return {};
  const own = view.get('Node', '', node);
  const isEngineAway = own?.spec?.taints?.some(({ key }) => key === ENGINE_UNAVAILABLE_TAINT);
  // Only a volume that is older than its Node can belong to an earlier machine of this name.
  const joinedAt = own?.metadata.creationTimestamp ?? '';
  const inherited = view
    .list('PersistentVolume')
    .filter((volume) => nodeOfLocalVolume(volume) === node)
    .filter(({ metadata }) => (metadata.creationTimestamp ?? '') < joinedAt)
    .slice(0, VOLUMES_LIMIT);
  const missingVolumes: string[] = [];
  for (const volume of inherited) {
    if (!(await hasData(volume, work))) missingVolumes.push(volume.metadata.name);
  }
  const lastProbe = await work.probe?.lastResult();
  return {
    ...(isEngineAway === true && { isEngineAway }),
    ...(lastProbe !== undefined && { lastProbe }),
    ...(missingVolumes.length > 0 && { missingVolumes }),
  };
}

async function hasData(volume: Stored<'PersistentVolume'>, work: NodeParts): Promise<boolean> {
  if (!isGeoVolume(volume)) {
    return (await work.disk.checkHostPath(volume.spec?.local?.path ?? '', 'Directory')).ok;
  }
  const stored = await work.geoVolumes?.snapshots.inspect(volume.metadata.name);
  return stored?.ok === true && stored.value.terms.length + stored.value.snapshots.length > 0;
}
