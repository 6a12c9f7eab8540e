// Lists the certificate of this machine's administrator, and has it replaced once it is revoked.

import type { Store } from '../../../consensus/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import { recordCredential } from '../../objects/users/record-changes.ts';
import { credentialIn, credentialRecords, idOf } from '../../objects/users/records.ts';
import type { Renewing } from '../../zone/pki/certificate-renewal.ts';
import { adminCertificate, type KubeconfigLocation } from '../../zone/pki/file-kubeconfig.ts';
import { MASTERS } from '../../zone/pki/signing-rights.ts';

const RETRY_MS = 5_000;
/** A certificate that was renewed by age is listed within this time, or at its first use. */
const CHECK_INTERVAL_MS = 3_600_000;

export interface OwnCertificate {
  readonly isRevoked: () => boolean;
  readonly loop: (renewing: Renewing) => LoopDefinition;
}

export function watchOwnCertificate(
  store: Store,

  location: () => KubeconfigLocation,
): OwnCertificate {
  const isRevoked = (): boolean => {
    const { hash = '' } = adminCertificate(location()) ?? {};
    return credentialIn(store.view, idOf(hash))?.revokedAtMs !== undefined;
  };
  const reconcile = async (renewing: Renewing): Promise<number | undefined> => {
    if (isRevoked() && !(await renewing.hurry())) return RETRY_MS;
    const own = adminCertificate(location());
    if (own === undefined || !own.record.groups.includes(MASTERS)) return CHECK_INTERVAL_MS;
    const id = idOf(own.hash);
    const isListed =
      credentialIn(store.view, id) !== undefined ||
      (await recordCredential(store, id, own.record)).ok;
    return isListed ? CHECK_INTERVAL_MS : RETRY_MS;
  };
  return {
    isRevoked,
    loop: (renewing) => ({
      watch: ({ wake }) => [credentialRecords.watch(store, wake)],
      step: () => reconcile(renewing),
    }),
  };
}
