// Lists the certificate of this machine's administrator, and has it replaced once it is revoked.

import { hasLevelFeature, levelKey, prefixEnd, type Store } from '../../../consensus/index.ts';
import { createReconcileLoop, type Clock, type Logger } from '../../../runtime/index.ts';
import { watchAlways } from '../../objects/store/resumable-watch.ts';
import { recordCredential } from '../../objects/users/record-changes.ts';
import { credentialIn, credentialKey, idOf } from '../../objects/users/records.ts';
import type { Renewing } from '../../zone/pki/certificate-renewal.ts';
import { adminCertificate, type KubeconfigLocation } from '../../zone/pki/file-kubeconfig.ts';
import { MASTERS } from '../../zone/pki/signing-rights.ts';

const RETRY_MS = 5_000;
/** A certificate that was renewed by age is listed within this time, or at its first use. */
const CHECK_INTERVAL_MS = 3_600_000;

export interface OwnCertificate {
  readonly isRevoked: () => boolean;
  /** Returns a function that stops watching. */
  readonly start: (renewing: Renewing) => () => void;
}

export function watchOwnCertificate(
  store: Store,
  ports: { readonly clock: Clock; readonly log: Logger },
  location: () => KubeconfigLocation,
): OwnCertificate {
  const isRevoked = (): boolean => {
    const { hash = '' } = adminCertificate(location()) ?? {};
    return credentialIn(store.view, idOf(hash))?.revokedAtMs !== undefined;
  };
  const reconcile = async (renewing: Renewing): Promise<number | undefined> => {
    if (!hasLevelFeature(store.view, 'users')) return undefined;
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
    start: (renewing) => {
      const { wake, stop } = createReconcileLoop(ports, () => reconcile(renewing));
      const stops = [credentialKey(''), levelKey].map((prefix) =>
        watchAlways(store, prefix, prefixEnd(prefix), { events: wake, skipped: wake }),
      );
      wake();
      return () => [stop, ...stops].forEach((one) => one());
    },
  };
}
