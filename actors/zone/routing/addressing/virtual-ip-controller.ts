// Allocates the virtual IPs of Services that were written before the zone's format level allowed them. All other
// Services get theirs in the transaction that writes them.

import type { StoreView } from '../../../../consensus/index.ts';
import { SkeinError } from '../../../../runtime/index.ts';
import { virtualIpsOf, wantsVirtualIp } from '../../../kinds/core/service-annotations.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { addressKey, allocationContext } from '../../../objects/routing/service-addresses.ts';
import { allocateService } from '../../../objects/routing/service-allocation.ts';
import { NO_PLAN, parseWorkKey, workKey } from '../../duties/controller.ts';
import type { Controller, Note, Plan } from '../../duties/controller.ts';

/** No event reports that an address has become free. */
const FULL_RETRY_MS = 60_000;

function reconcile(view: ObjectView, records: StoreView, key: string): Plan {
  const { namespace, name } = parseWorkKey(key);
  const service = view.get('Service', namespace, name);
  if (service === undefined || !wantsVirtualIp(service)) return NO_PLAN;
  const held = virtualIpsOf(service, (address) => records.get(addressKey(address))?.value);
  if (held.length > 0) return NO_PLAN;
  try {
    const context = allocationContext(records, view, service);
    const { object, ...also } = allocateService(service, service, context);
    return { writes: [{ type: 'update', kind: 'Service', object }], also };
  } catch (error) {
    if (!(error instanceof SkeinError)) throw error;
    const { message } = error;
    const note: Note = {
      kind: 'Service',
      about: service,
      type: 'Warning',
      reason: 'VirtualIPNotAllocated',
      message,
    };
    return { writes: [], notes: [note], requeueAfterMs: FULL_RETRY_MS };
  }
}

export const virtualIpController = (records: StoreView): Controller => ({
  name: 'virtual-ips',
  writes: { Service: ['update'] },
  kinds: ['Service'],
  keysOf: ({ key }) => [workKey(key.namespace, key.name)],
  allKeys: (view) =>
    view
      .list('Service')
      .filter(wantsVirtualIp)
      .map(({ metadata }) => workKey(metadata.namespace, metadata.name)),
  reconcile: (view, key) => reconcile(view, records, key),
});
