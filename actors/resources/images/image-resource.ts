// The images of the zone as an API resource: which peers have each, and the disk space. Queried live, never stored.

import type { Mesh } from '../../../mesh/index.ts';
import { mapConcurrently, type Result } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { requestImageList, type ImageList } from '../../node/images/image-lists.ts';
import type { NodeParts } from '../peer-parts.ts';
import { apiVersion, reply, type BuiltBy } from '../extra-replies.ts';

interface Shown {
  readonly names: readonly string[];
  readonly sizeBytes: number;
  readonly peers: readonly string[];
  readonly localOnly: readonly string[];
}

export interface ImageResourceDependencies {
  readonly mesh: Pick<Mesh, 'self' | 'members' | 'openStream'>;
  /** Undefined at a witness. */
  readonly work: Pick<NodeParts, 'images'> | undefined;
}

const kind = 'Image';
/** The most peers that are asked at once. */
const REQUESTS_LIMIT = 64;

interface ImageHolder {
  readonly name: string;
  readonly images?: number;
  readonly usedBytes?: number;
  /** The names of the loaded images that the peer stores. */
  readonly loaded?: readonly string[] | undefined;
  /** Why the peer did not respond. */
  readonly why?: string;
}

async function listImages({ mesh, work }: ImageResourceDependencies) {
  const ask = (peer: string): Promise<Result<ImageList>> | undefined => {
    if (peer !== mesh.self) return requestImageList(mesh, peer);
    return work?.images?.list();
  };
  const machines = mesh
    .members()
    .filter(({ status, facts }) => status !== 'left' && facts.drivers?.includes('cri') === true);
  const found = new Map<string, Shown>();
  const peers: ImageHolder[] = [];
  const responses = await mapConcurrently(machines, REQUESTS_LIMIT, async ({ peer, facts }) => ({
    name: facts.name ?? peer,
    told: await ask(peer),
  }));
  for (const { name, told } of responses.sort((a, b) => (a.name < b.name ? -1 : 1))) {
    if (told === undefined) continue;
    if (!told.ok) {
      peers.push({ name, why: told.error.message });
      continue;
    }
    const { images: held, usedBytes, loaded } = told.value;
    peers.push({ name, images: held.length, usedBytes, loaded });
    for (const { id, names, sizeBytes, isLocalOnly } of held) {
      const known = found.get(id);
      const all = [...new Set([...(known?.names ?? []), ...names])].sort();
      const before = known ?? { peers: [], localOnly: [] };
      const list = isLocalOnly === true ? 'localOnly' : 'peers';
      found.set(id, { ...before, names: all, sizeBytes, [list]: [...before[list], name] });
    }
  }
  const items = [...found]
    .sort(([, a], [, b]) => b.sizeBytes - a.sizeBytes)
    .map(([id, { names, sizeBytes, peers: at, localOnly }]) => ({
      kind,
      apiVersion,
      metadata: { name: id.replace(':', '-') },
      spec: { names },
      status: { sizeBytes, peers: at, ...(localOnly.length > 0 && { localOnly }) },
    }));
  return { kind: `${kind}List`, apiVersion, metadata: {}, items, peers };
}

export type ImageListing = BuiltBy<typeof listImages>;

export function imageResource(deps: ImageResourceDependencies): ExtraResource {
  return {
    plural: 'images',
    singular: 'image',
    kind,
    description:
      'The images in the zone, with their names, their size, and the peers that can serve them. ' +
      '`localOnly` lists the peers that have an image but cannot serve it to others.',
    verbs: ['list'],
    handler: async () => reply(await listImages(deps)),
  };
}
