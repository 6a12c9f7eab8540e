// Warns of volume types that no longer exist, and of files in one volume that overlap. Pure.

import type { Volume } from 'kubernetes-types/core/v1.d.ts';
import { fractionWarnings } from './amount-warnings.ts';
import type { Warnings } from './deprecated-names.ts';

const PLUGINS: Readonly<Record<string, string>> = {
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  gitRepo: 'deprecated in v1.11, and disabled by default in v1.33+',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
};

/** The names in Kubernetes' messages, if they differ from the field's name. */
const CALLED: Readonly<Record<string, string>> = { storageos: 'storageOS' };

/** Warns of removed volume plugins among the sources of a volume or a PersistentVolume. */
export const pluginWarnings = (sources: object, path: string): Warnings =>
  Object.entries(PLUGINS).flatMap(([name, why]) =>
    name in sources ? [`${path}.${CALLED[name] ?? name}: ${why}`] : [],
  );

interface File {
  readonly path: string;
  /** Empty if the volume has only one source. */
  readonly source: string;
}

const filesOf = (
  items: readonly { readonly path: string }[] | undefined,
  source: string,
): readonly File[] =>
  (items ?? []).map(({ path }) => ({ path: path.replace(/(?<!\/)\/+$/, ''), source }));

const shown = ({ path, source }: File): string =>
  source === '' ? `"${path}"` : `"${path}" (${source})`;

/** The most overlaps that are reported; already more than fit into a response's warnings. */
const OVERLAPS_LIMIT = 100;

/** Warns of pairs of paths that are equal or nested, in the order of the list. */
function overlapsOf(files: readonly File[]): Warnings {
  // After sorting, a directory is directly followed by all paths inside it.
  const sorted = files
    .flatMap(({ path }, index) => (path === '' ? [] : [{ prefix: `${path}/`, index }]))
    .sort((one, other) => Number(one.prefix > other.prefix) - Number(one.prefix < other.prefix));
  const pairs: (readonly [number, number])[] = [];
  for (const [at, { prefix, index }] of sorted.entries()) {
    for (let next = at + 1; pairs.length < OVERLAPS_LIMIT; next++) {
      const inner = sorted[next];
      if (inner?.prefix.startsWith(prefix) !== true) break;
      pairs.push([Math.max(index, inner.index), Math.min(index, inner.index)]);
    }
  }
  return pairs
    .sort((one, other) => one[0] - other[0] || one[1] - other[1])
    .map(([later, earlier]) => `${shown(files[later]!)} with ${shown(files[earlier]!)}`);
}

function fileWarnings({ name, configMap, secret, downwardAPI, projected }: Volume): Warnings {
  const overlaps = (what: string, files: readonly File[]): Warnings =>
    overlapsOf(files).map((pair) => `volume "${name}" (${what}): overlapping paths: ${pair}`);
  const sources = (projected?.sources ?? []).flatMap((source) => [
    ...filesOf(source.configMap?.items, `ConfigMap "${source.configMap?.name ?? ''}"`),
    ...filesOf(source.secret?.items, `Secret "${source.secret?.name ?? ''}"`),
    ...filesOf(source.downwardAPI?.items, 'DownwardAPI'),
    ...filesOf(
      source.serviceAccountToken === undefined ? [] : [source.serviceAccountToken],
      'ServiceAccountToken',
    ),
    ...filesOf(
      source.clusterTrustBundle === undefined ? [] : [source.clusterTrustBundle],
      `ClusterTrustBundle "${source.clusterTrustBundle?.name ?? source.clusterTrustBundle?.signerName}"`,
    ),
  ]);
  const empty = (projected?.sources ?? []).filter((source) => Object.keys(source).length === 0);
  return [
    ...empty.map(() => `volume "${name}" (Projected) has no sources provided`),
    ...overlaps(`ConfigMap "${configMap?.name ?? ''}"`, filesOf(configMap?.items, '')),
    ...overlaps(`Secret "${secret?.secretName ?? ''}"`, filesOf(secret?.items, '')),
    ...overlaps('DownwardAPI', filesOf(downwardAPI?.items, '')),
    ...overlaps('Projected', sources),
  ];
}

export const volumeWarnings = (volumes: readonly Volume[], path: string): Warnings => [
  ...volumes.flatMap((volume, i) => {
    const claim = volume.ephemeral?.volumeClaimTemplate?.spec.resources;
    const at = `${path}[${i}].ephemeral.volumeClaimTemplate.spec.resources`;
    return [
      ...pluginWarnings(volume, `${path}[${i}]`),
      ...fractionWarnings(claim?.requests, `${at}.requests`, ['storage']),
      ...fractionWarnings(claim?.limits, `${at}.limits`, ['storage']),
    ];
  }),
  ...volumes.flatMap(fileWarnings),
];
