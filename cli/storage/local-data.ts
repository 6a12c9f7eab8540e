// Finds claims whose data lies on one node only, to warn before that node is drained.

import type { Client } from '../client/client.ts';
import { volumeReports } from './volume-reports.ts';
import type { Stored } from '../../actors/index.ts';
import { isForbidden, unlessUnavailable } from '../shell/failure.ts';

const HOSTNAME = 'kubernetes.io/hostname';

const isOnlyOn = ({ spec }: Stored<'PersistentVolume'>, node: string): boolean =>
  (spec?.nodeAffinity?.required?.nodeSelectorTerms ?? []).some(({ matchExpressions = [] }) =>
    matchExpressions.some(({ key, values }) => key === HOSTNAME && values?.join() === node),
  );

/** A volume outlives its deleted claim for a moment. `claims` is undefined if the user may not list them. */
function isGivenUp(
  { spec }: Stored<'PersistentVolume'>,
  claims: readonly Stored<'PersistentVolumeClaim'>[] | undefined,
): boolean {
  const uid = spec?.claimRef?.uid;
  if (claims === undefined || uid === undefined) return false;
  return (
    spec?.persistentVolumeReclaimPolicy === 'Delete' &&
    !claims.some(({ metadata }) => metadata.uid === uid)
  );
}

/** The pod's claims, each as `NAMESPACE/NAME`. */
const claimsOf = ({ metadata, spec }: Stored<'Pod'>): readonly string[] =>
  (spec?.volumes ?? []).flatMap((volume) => {
    const own = volume.ephemeral === undefined ? [] : [`${metadata.name}-${volume.name}`];
    const names = [volume.persistentVolumeClaim?.claimName ?? own].flat();
    return names.map((name) => `${metadata.namespace}/${name}`);
  });

/**
 * One indented line for each claim whose data is only on the node, with the node's pods that use it; '' if there is
 * none.
 */
export async function localClaims(client: Client, node: string): Promise<string> {
  try {
    const volumes = await client.api.persistentVolumes.list();
    // Standbys, and the old volumes of moves, are not the only copy.
    const copies = ((await unlessUnavailable(volumeReports(client, ''))) ?? [])
      .filter(
        ({ status }) =>
          (status.oldVolumeOf ?? status.newVolumeOf ?? status.otherZone) !== undefined,
      )
      .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
    const existing = await unlessUnavailable(client.api.persistentVolumeClaims('').list());
    const claims = volumes
      .filter(({ metadata }) => metadata.annotations?.['skein.dev/standby'] === undefined)
      .filter((volume) => isOnlyOn(volume, node) && !isGivenUp(volume, existing))
      .flatMap(({ spec }) => spec?.claimRef ?? [])
      .map(({ namespace, name }) => `${namespace}/${name}`)
      .filter((claim) => !copies.includes(claim));
    if (claims.length === 0) return '';
    const pods = await client.api
      .pods('')
      .list({ query: { fieldSelector: `spec.nodeName=${node}` } });
    return claims
      .sort()
      .map((claim) => {
        const users = pods.filter((pod) => claimsOf(pod).includes(claim));
        const names = users.map(({ metadata }) => metadata.name).join(', ');
        return `  ${claim}${names === '' ? '' : `, used by ${names}`}\n`;
      })
      .join('');
  } catch (error) {
    // A user who may drain a node need not be allowed to read volumes.
    if (isForbidden(error)) return '';
    throw error;
  }
}
