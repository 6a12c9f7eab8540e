// A peer's part in its removal: it leaves when the maintenance has drained it, and reports if it cannot.

import type { Store } from '../../../consensus/index.ts';
import type { LoopDefinition } from '../../../runtime/index.ts';
import type { CallApi } from '../../objects/maintenance/maintenance-api.ts';
import { departureRecord, type Maintenance } from '../../objects/maintenance/maintenance-record.ts';

const BARRIER_TIMEOUT_MS = 5_000;
const RETRY_MS = 2_000;

export function ownDepartureLoop(
  store: Pick<Store, 'view' | 'watch' | 'barrier' | 'transact'>,
  self: string,
  callAs: (user: Maintenance['user']) => CallApi,
  isCoordinatingHold: () => boolean,
): LoopDefinition {
  const openRequest = (): ReturnType<typeof departureRecord.read> => {
    const request = departureRecord.read(store.view);
    return request?.peer === self && request.failure === undefined ? request : undefined;
  };
  let hasLeft = false;
  return {
    watch: ({ wake }) => [departureRecord.watch(store, wake)],
    step: async () => {
      if (hasLeft || openRequest() === undefined) return undefined;
      if (isCoordinatingHold()) return RETRY_MS;
      // A peer that was off may still see a request that has ended.
      if (!(await store.barrier(BARRIER_TIMEOUT_MS)).ok) return RETRY_MS;
      const request = openRequest();
      if (request === undefined) return undefined;
      const { name, user, leavesData } = request;
      const body = { spec: { peer: name, leaveData: leavesData } };
      const { status, message } = await callAs(user)({
        method: 'POST',
        path: '/apis/skein.dev/v1/leaves',
        body,
      });
      hasLeft = status < 300;
      if (hasLeft || openRequest() !== request) return undefined;
      const written = await store.transact(
        departureRecord.swap(store.view, { ...request, failure: message ?? `status ${status}` }),
      );
      return written.ok && written.value.succeeded ? undefined : RETRY_MS;
    },
  };
}
