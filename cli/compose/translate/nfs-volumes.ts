// Translates the `driver_opts` of a volume on an NFS server. Pods name the server themselves, because a
// PersistentVolume would need rights for the whole cluster.

import type { NFSVolumeSource } from 'kubernetes-types/core/v1.d.ts';
import type { ComposeNamed } from '../project.ts';
import type { Reporter } from './context.ts';
import { EXTENSION } from './extension.ts';

/** The machine's defaults do the same, or negotiate it with the server. */
const DEFAULT_OPTION = /^(addr=.*|r[ow]|hard|intr|tcp|proto=tcp|defaults|(nfs)?vers=4(\.\d)?|)$/;
const OWN_CLAIM = 'create a claim and mark the volume `external`';

/** Undefined without `driver_opts`, and after an error. The reporter's paths are relative to the volume. */
export function nfsSourceOf(
  { driver_opts: given = {} }: ComposeNamed,
  { warn, error }: Reporter,
): NFSVolumeSource | undefined {
  if (Object.keys(given).length === 0) return undefined;
  const { type = '', o = '', device = '' } = given;
  const options = o.split(',').map((option) => option.trim());
  if (!/^nfs4?$/.test(type)) {
    const remedy = options.includes('bind')
      ? `mount ${device} in the services directly`
      : `set ${EXTENSION}.storage_class, or ${OWN_CLAIM}`;
    error(
      ['driver_opts'],
      `has the type ${JSON.stringify(type)}, but only nfs is supported: ${remedy}`,
    );
    return undefined;
  }
  const [, host, path] = /^(?:\[?(.*?)\]?:)?(\/.*)$/.exec(device) ?? [];
  const server = options.find((one) => one.startsWith('addr='))?.slice('addr='.length) || host;
  if (!server || path === undefined) {
    error(
      ['driver_opts'],
      `has o ${JSON.stringify(o)} and device ${JSON.stringify(device)}, but NFS needs \`o: addr=SERVER\` and \`device: ":/PATH"\``,
    );
    return undefined;
  }
  const ignored = options.filter((option) => !DEFAULT_OPTION.test(option));
  if (ignored.length > 0)
    warn(
      'no-effect',
      ['driver_opts', 'o'],
      `has options without effect: ${ignored.join(', ')}. To set them, ${OWN_CLAIM}`,
    );
  return { server, path, ...(options.includes('ro') && { readOnly: true }) };
}
