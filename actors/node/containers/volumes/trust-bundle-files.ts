// The file with the certificates of ClusterTrustBundles. Pure.

import type { ClusterTrustBundleProjection } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { pemBlocks, pemText } from '../../../kinds/certificates/pem-blocks.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { matchesLabels, selectorOf } from '../../../kinds/values/label-selectors.ts';
import { fileInVolume, type VolumeFile, type VolumeDependencies } from './volume-file.ts';

/**
 * The certificates are deduplicated and sorted, so the file changes only when the set of certificates does. Errors:
 * not-found, invalid.
 */
export function trustBundleFiles(
  source: ClusterTrustBundleProjection,
  mode: number,
  { objects }: VolumeDependencies,
): Result<readonly VolumeFile[]> {
  const { name, signerName, optional } = source;
  const bundles = bundlesFor(source, objects);
  if (bundles.length === 0 && optional !== true) {
    const message =
      name === undefined
        ? `no ClusterTrustBundle of signer "${signerName}" matches the labelSelector`
        : `ClusterTrustBundle "${name}" not found`;
    return failed(new SkeinError('not-found', message));
  }
  const path = fileInVolume(source.path);
  if (!path.ok) return path;
  const anchors = bundles.flatMap(({ spec }) => pemBlocks(spec?.trustBundle ?? '').map(pemText));
  const content = Buffer.from([...new Set(anchors)].toSorted().join(''));
  return ok([{ path: path.value, content, mode }]);
}

function bundlesFor(
  { name, signerName, labelSelector }: ClusterTrustBundleProjection,
  objects: VolumeDependencies['objects'],
): readonly Stored<'ClusterTrustBundle'>[] {
  if (name !== undefined) {
    const bundle = objects.get('ClusterTrustBundle', '', name);
    return bundle === undefined ? [] : [bundle];
  }
  const selector = selectorOf(labelSelector);
  return objects
    .list('ClusterTrustBundle')
    .filter(
      ({ spec, metadata }) =>
        spec?.signerName === signerName && matchesLabels(selector, metadata.labels),
    );
}
