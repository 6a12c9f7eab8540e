// Parses the manifests of static pods, which run whether or not the zone answers. Pure.

import type { Pod, Toleration } from 'kubernetes-types/core/v1.d.ts';
import { failed, ok, readYaml, SkeinError, type Result } from '../../../../runtime/index.ts';
import { foreignReference, MIRROR_ANNOTATION, staticUid } from '../../../kinds/pod/mirror-pod.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';

export interface StaticFile {
  readonly name: string;
  /** Bytes may have any encoding that is allowed for manifests. */
  readonly text: string | Uint8Array;
}

/** A file that exists but cannot be read now. The pods that it contained before continue. */
export interface UnreadFile {
  readonly name: string;
  readonly why: string;
}

const SOURCE = 'kubernetes.io/config.source';

/** Static pods stay on their node in any state. */
const TOLERATES_ALL: Toleration = { operator: 'Exists', effect: 'NoExecute' };

/** The pods in a file, as the API would store them: `web` becomes `web-NODE` and is bound to this node. */
export function readStaticPods(
  { name: file, text }: StaticFile,
  nodeName: string,
  nowMs: number,
): Result<readonly Stored<'Pod'>[]> {
  const invalid = (why: string): Result<never> =>
    failed(new SkeinError('invalid', `${file} is not a valid static pod: ${why}`));
  const pods: Stored<'Pod'>[] = [];
  const documents = readYaml(text);
  if (!documents.ok) return invalid(documents.error.message);
  for (const given of documents.value as readonly (Pod | null)[]) {
    if (given === null) continue;
    if (typeof given !== 'object' || given.kind !== 'Pod') return invalid('its kind is not Pod');
    const uid = staticUid(`${nodeName}\n${JSON.stringify(given)}`);
    const foreign = foreignReference(given);
    if (foreign !== undefined)
      return invalid(`a static pod cannot refer to API objects, but it uses ${foreign}`);
    const prepared = prepareCreate('Pod', bound(given, nodeName, uid), { nowMs, uid });
    if (!prepared.ok) return invalid(prepared.message);
    pods.push(prepared.object as Stored<'Pod'>);
  }
  return ok(pods);
}

function bound(given: Readonly<Pod>, nodeName: string, uid: string): Pod {
  const { metadata, spec } = given;
  const annotations = { ...metadata?.annotations, [SOURCE]: 'file', [MIRROR_ANNOTATION]: uid };
  return {
    ...given,
    metadata: {
      ...metadata,
      name: `${metadata?.name ?? ''}-${nodeName}`,
      namespace: metadata?.namespace ?? 'default',
      annotations,
    },
    spec: {
      containers: [],
      ...spec,
      nodeName,
      tolerations: [...(spec?.tolerations ?? []), TOLERATES_ALL],
    },
  };
}
