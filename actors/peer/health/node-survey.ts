// A node's report to `skein doctor` about its last probe and its local volumes.

import type { MachineSurvey } from '../../node/health/machine-survey.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isGeoVolume } from '../../objects/storage/geo-volumes.ts';
import { nodeOfLocalVolume } from '../../objects/storage/volume-claims.ts';
import type { NodeParts } from '../peer-parts.ts';

const VOLUMES_LIMIT = 64;

export async function surveyNode(
  node: string,
  view: Pick<ObjectView, 'get' | 'list'>,
  work: NodeParts | undefined,
): Promise<Pick<MachineSurvey, 'lastProbe' | 'missingVolumes'>> {
  if (work === undefined) return {};
  // Only a volume that is older than its Node can belong to an earlier machine of this name.
  const joinedAt = view.get('Node', '', node)?.metadata?.creationTimestamp ?? '';
  const inherited = view
    .list('PersistentVolume')
    .filter((volume) => nodeOfLocalVolume(volume) === node)
    .filter(({ metadata }) => (metadata?.creationTimestamp ?? '') < joinedAt)
    .slice(0, VOLUMES_LIMIT);
  const missingVolumes: string[] = [];
  for (const volume of inherited) {
    if (!(await hasData(volume, work))) missingVolumes.push(volume.metadata?.name ?? '');
  }
  const lastProbe = await work.probe?.lastResult();
  return {
    ...(lastProbe !== undefined && { lastProbe }),
    ...(missingVolumes.length > 0 && { missingVolumes }),
  };
}

async function hasData(volume: Stored<'PersistentVolume'>, work: NodeParts): Promise<boolean> {
  if (!isGeoVolume(volume)) {
    return (await work.disk.checkHostPath(volume.spec?.local?.path ?? '', 'Directory')).ok;
  }
  const stored = await work.geoVolumes?.snapshots.inspect(volume.metadata?.name ?? '');
  return stored?.ok === true && stored.value.terms.length + stored.value.snapshots.length > 0;
}
