// The API resources that need this machine's keys or credentials. All other resources are provided by features.

import { ok } from '../../../runtime/index.ts';
import { backups } from '../../resources/backup/backup-resource.ts';
import type { BackupSource } from '../../resources/backup/backup-source.ts';
import { zoneResources } from './federation-resources.ts';
import type { leaveZone } from '../leaving.ts';
import type { OpenedParts, PeerParts } from '../../resources/peer-parts.ts';
import type { HostAdmission } from './pki/joining.ts';
import { skeinResources } from '../../resources/skein-resources.ts';
import { version } from '../version.ts';
import type { Prepared } from './host-preparation.ts';
import { blobReader } from '../../resources/backup/image-blobs.ts';

export const backupSource = (
  { credentials, clock }: Prepared,
  { authority }: HostAdmission,
  deps: OpenedParts,
): BackupSource => ({ parts: deps, zone: credentials.current().zone, authority, clock });

export function resourcesOf(
  prepared: Prepared,
  admission: HostAdmission,
  deps: PeerParts,
  leave: (leavesData: boolean) => ReturnType<typeof leaveZone>,
) {
  const { name, zone } = prepared.credentials.current();
  const own = skeinResources(deps, {
    clock: prepared.clock,
    records: { ...deps, clock: prepared.clock },
    name,
    zone,
    version,
    createToken: admission.createToken,
    tokens: admission.tokens,
    revokeToken: admission.revokeToken,
    removePeer: admission.remove,
    rotation: admission.rotation,
    requestRotation: admission.requestRotation,
    createBearer: async ({ user, groups, ttlMs }) => {
      const expiresAtMs = prepared.clock.wallMs() + ttlMs;
      const signed = await admission.signBearer({ user, groups, expiresAtMs });
      return signed.ok ? ok({ token: signed.value, expiresAtMs }) : signed;
    },
    leave,
  });
  const holderApi = () =>
    admission
      .holders()
      .map((peer) => deps.mesh.member(peer))
      .find((member) => member?.status === 'alive' && member.facts.api !== undefined)?.facts.api;
  return [
    ...own,
    backups({
      ...backupSource(prepared, admission, deps),
      holderApi,
      readBlob: blobReader(deps, () => deps.work, prepared.clock),
      log: prepared.options.log,
    }),
    ...zoneResources(prepared, deps),
  ];
}
