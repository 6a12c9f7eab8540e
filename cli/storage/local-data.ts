// Finds claims whose data lies on one node only, to warn before that node is drained.

import type { Client } from '../client/client.ts';
import { CommandFailure } from '../shell/failure.ts';
import { pathOf, type Resources } from '../client/resources.ts';
import type { ApiList, ApiObject } from '../client/watch.ts';
import { unlessUnavailable, volumeReports } from './volume-reports.ts';
import { withQuery } from '../client/api/collection.ts';

const HOSTNAME = 'kubernetes.io/hostname';

interface VolumeSpec {
  readonly claimRef?: { readonly namespace?: string; readonly name?: string };
  readonly nodeAffinity?: {
    readonly required?: {
      readonly nodeSelectorTerms?: readonly {
        readonly matchExpressions?: readonly { readonly key: string; readonly values?: string[] }[];
      }[];
    };
  };
}

interface PodVolume {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly ephemeral?: object;
}

const isOnlyOn = ({ nodeAffinity }: VolumeSpec, node: string): boolean =>
  (nodeAffinity?.required?.nodeSelectorTerms ?? []).some(({ matchExpressions = [] }) =>
    matchExpressions.some(({ key, values }) => key === HOSTNAME && values?.join() === node),
  );

/** The pod's claims, each as `NAMESPACE/NAME`. */
const claimsOf = ({ metadata, spec }: ApiObject): readonly string[] =>
  ((spec?.['volumes'] ?? []) as readonly PodVolume[]).flatMap((volume) => {
    const own = volume.ephemeral === undefined ? [] : [`${metadata?.name}-${volume.name}`];
    const names = [volume.persistentVolumeClaim?.claimName ?? own].flat();
    return names.map((name) => `${metadata?.namespace}/${name}`);
  });

/**
 * One indented line for each claim whose data is only on the node, with the node's pods that use it; '' if there is
 * none.
 */
export async function localClaims(
  client: Client,
  resources: Resources,
  node: string,
): Promise<string> {
  const list = async (kind: string, fieldSelector?: string): Promise<readonly ApiObject[]> => {
    const path = withQuery(pathOf(resources.named(kind), ''), { fieldSelector });
    return (await client.json<ApiList>({ path })).items;
  };
  try {
    const volumes = await list('persistentvolumes');
    // Standbys, and the old volumes of moves, are not the only copy.
    const copies = ((await unlessUnavailable(volumeReports(client, ''))) ?? [])
      .filter(
        ({ status }) =>
          (status.oldVolumeOf ?? status.newVolumeOf ?? status.otherZone) !== undefined,
      )
      .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
    const claims = volumes
      .filter(({ metadata }) => metadata?.annotations?.['skein.dev/standby'] === undefined)
      .flatMap(({ spec }) => {
        const { claimRef, ...rest } = (spec ?? {}) as VolumeSpec;
        return claimRef !== undefined && isOnlyOn(rest, node)
          ? [`${claimRef.namespace}/${claimRef.name}`]
          : [];
      })
      .filter((claim) => !copies.includes(claim));
    if (claims.length === 0) return '';
    const pods = await list('pods', `spec.nodeName=${node}`);
    return claims
      .sort()
      .map((claim) => {
        const users = pods.filter((pod) => claimsOf(pod).includes(claim));
        const names = users.map(({ metadata }) => metadata?.name).join(', ');
        return `  ${claim}${names === '' ? '' : `, used by ${names}`}\n`;
      })
      .join('');
  } catch (error) {
    // A user who may drain a node need not be allowed to read volumes.
    if (error instanceof CommandFailure && error.status?.code === 403) return '';
    throw error;
  }
}
