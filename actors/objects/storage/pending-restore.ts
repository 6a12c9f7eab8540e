// Marks claims whose data is still in a backup. Their volumes are mounted, but no pod starts on them. Pure.

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';

/** The annotation on a claim whose data is still in a backup. `skein restore` removes it once the data is restored. */
export const PENDING_RESTORE = 'skein.dev/pending-restore';

type Annotated = Pick<PersistentVolumeClaim, 'metadata'>;

export const isRestorePending = (claim: Annotated | undefined): boolean =>
  claim?.metadata?.annotations?.[PENDING_RESTORE] !== undefined;

export const withPendingRestore = <T extends Annotated>(claim: T): T => ({
  ...claim,
  metadata: {
    ...claim.metadata,
    annotations: { ...claim.metadata?.annotations, [PENDING_RESTORE]: 'true' },
  },
});

export const pendingRestoreRemedy = (namespace: string, claim: string): string =>
  `run skein restore FILE --volumes; to start with an empty volume instead, skein annotate pvc ${claim} -n ${namespace} ${PENDING_RESTORE}-`;
