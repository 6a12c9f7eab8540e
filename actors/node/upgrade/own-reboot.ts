// Reboots this peer's machine on the zone's request, and reports if the machine refuses.

import type { Store } from '../../../consensus/index.ts';
import type { Mesh } from '../../../mesh/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import { rebootRecord } from '../../objects/upgrade/maintenance.ts';
import type { MachineMaintenance } from './machine-maintenance.ts';

const BARRIER_TIMEOUT_MS = 5_000;
const RETRY_MS = 2_000;
const HOLD_INHIBITOR = 'Skein (requests wait for a new pod)';

export interface OwnRebootDependencies {
  readonly store: Pick<Store, 'view' | 'watch' | 'barrier' | 'transact'>;
  readonly mesh: Pick<Mesh, 'self'>;
  readonly machine: Pick<
    MachineMaintenance,
    'boot' | 'rebootRefusal' | 'shutdownInhibitor' | 'reboot'
  >;
  /** Checked last, since a kernel may have been installed during the drain. */
  readonly kernelRefusal: () => string | undefined;
  readonly isCoordinatingHold: () => boolean;
}

export function ownRebootLoop({
  store,
  mesh,
  machine,
  kernelRefusal,
  isCoordinatingHold,
}: OwnRebootDependencies): LoopDefinition {
  const revisionOfRequest = (): number | undefined => store.view.get(rebootRecord.key)?.modRevision;
  const openRequest = (): ReturnType<typeof rebootRecord.read> => {
    const request = rebootRecord.read(store.view);
    const isOwn = request?.peer === mesh.self && request.boot === machine.boot;
    return isOwn && machine.rebootRefusal === undefined ? request : undefined;
  };
  /** A request that was stored before this peer started has been tried by its predecessor, unless it waits. */
  const earlier = openRequest()?.inhibitor === undefined ? revisionOfRequest() : undefined;
  let tried: { readonly revision: number | undefined; readonly failure: string | undefined } = {
    revision: earlier,
    failure: 'its peer has restarted since the request',
  };
  return {
    watch: ({ wake }) => [rebootRecord.watch(store, wake)],
    step: async ({ log, clock }) => {
      if (openRequest() === undefined) return undefined;
      const inhibitor = isCoordinatingHold() ? HOLD_INHIBITOR : await machine.shutdownInhibitor();
      // A peer that was stopped may still see a request that has been withdrawn.
      if (!(await store.barrier(BARRIER_TIMEOUT_MS)).ok) return RETRY_MS;
      const request = openRequest();
      const revision = revisionOfRequest();
      if (request === undefined || clock.wallMs() > (request.untilMs ?? Infinity)) return undefined;
      if (revision !== tried.revision && inhibitor !== request.inhibitor) {
        const written = await store.transact(
          rebootRecord.swap(store.view, { ...request, inhibitor }),
        );
        if (written.ok) return 0;
      }
      if (revision !== tried.revision && inhibitor !== undefined) return RETRY_MS;
      const refusal = revision === tried.revision ? undefined : kernelRefusal();
      if (refusal !== undefined) tried = { revision, failure: refusal };
      if (revision !== tried.revision) {
        log.info('rebooting this machine', { by: request.by });
        const asked = await machine.reboot();
        tried = { revision, failure: asked.ok ? undefined : asked.error.message };
        if (!asked.ok) log.error('failed to reboot this machine', { why: asked.error.message });
      }
      const { failure } = tried;
      if (failure === undefined || revisionOfRequest() !== revision) return undefined;
      const written = await store.transact(
        rebootRecord.swap(store.view, { ...request, boot: '', failure }),
      );
      return written.ok ? undefined : RETRY_MS;
    },
  };
}
