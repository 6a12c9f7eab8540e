// CSI volume expansion on the node: has the driver grow the file system, and records the new capacity in the claim.

import { ok, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { Objects } from '../../../objects/objects.ts';
import type { RequestedVolume } from '../../../objects/storage/volume-attacher.ts';
import { storageBytes } from '../../../objects/storage/volume-claims.ts';
import type { CsiDriver } from './csi-driver.ts';
import { secretsOf } from '../../containers/volumes/volume-secrets.ts';
import { capabilityOf } from './driver-request.ts';

type Claim = Stored<'PersistentVolumeClaim'>;

/** The driver's external resizer sets this condition when the node has to finish the expansion. */
const PENDING = 'FileSystemResizePending';

const isPending = ({ status }: Claim): boolean =>
  status?.conditions?.some(({ type, status: is }) => type === PENDING && is === 'True') === true;

/** The claim after its file system has grown. */
export function grownClaim(claim: Claim, capacity: string): Claim {
  const { allocatedResourceStatuses: _done, ...status } = (claim.status ?? {}) as NonNullable<
    Claim['status']
  > & { readonly allocatedResourceStatuses?: object };
  const conditions = (status.conditions ?? []).filter(
    ({ type }) => type !== PENDING && type !== 'Resizing',
  );
  return {
    ...claim,
    status: { ...status, capacity: { ...status.capacity, storage: capacity }, conditions },
  };
}

/** Does nothing unless the claim is waiting for this node. Idempotent. */
export async function growFileSystem(
  { view, write }: Pick<Objects, 'view' | 'write'>,
  asked: RequestedVolume,
  driver: CsiDriver,
  paths: { readonly volumePath: string; readonly stagingTargetPath: string },
): Promise<Result<void>> {
  const { namespace = '', name = '' } = asked.claim?.metadata ?? {};
  const claim = asked.claim && view.get('PersistentVolumeClaim', namespace, name);
  const volume = view.get('PersistentVolume', '', asked.volume?.metadata.name ?? '');
  if (claim === undefined || volume === undefined || !isPending(claim)) return ok(undefined);
  const capacity = volume.spec?.capacity?.['storage'] ?? '0';
  if (driver.can.has('EXPAND_VOLUME')) {
    const secrets = secretsOf(view, volume.spec?.csi?.nodeExpandSecretRef);
    if (!secrets.ok) return secrets;
    const grown = await driver.call('NodeExpandVolume', {
      ...paths,
      volumeId: volume.spec?.csi?.volumeHandle,
      capacityRange: { requiredBytes: storageBytes(volume.spec?.capacity) },
      volumeCapability: capabilityOf(asked, driver),
      secrets: secrets.value,
    });
    if (!grown.ok) return grown;
  }
  const object = grownClaim(claim, capacity);
  const written = await write([{ type: 'update', kind: 'PersistentVolumeClaim', object }]);
  return written.ok ? ok(undefined) : written;
}
