// Run-once workloads run in only one of the zones that share their namespace. In the others, the controller ignores the
// mirrored object.

import type { KindName } from '../../kinds/kinds.ts';
import { charterRecord } from '../../objects/federation/charter.ts';
import { originKey, runsElsewhere } from '../../objects/federation/mirror-origins.ts';
import { storePrefix } from '../../objects/store/object-keys.ts';
import { prefixEnd, watchAlways, type Store } from '../../../consensus/index.ts';
import { NO_PLAN, type Controller } from '../duties/controller.ts';

/** The same controller, but ignoring mirrored objects of that kind. Its keys end in NAMESPACE/NAME. */
export function runningOnce(
  kind: KindName,
  controller: Controller,
  store: Pick<Store, 'view' | 'watch'>,
): Controller {
  const origins = originKey(storePrefix(kind));
  return {
    ...controller,
    // When a mirrored object becomes this zone's own, only its origin record changes.
    watchRecords: (view, concerned) => {
      const all = (): void => concerned(controller.allKeys(view));
      const stops = [
        watchAlways(store, origins, prefixEnd(origins), {
          events: (events) => {
            if (events.some(({ type }) => type === 'delete')) all();
          },
          skipped: all,
        }),
        // A StatefulSet with geo-replicated claims follows their primary zone.
        ...(kind === 'StatefulSet' ? [charterRecord.watch(store, all)] : []),
      ];
      return () => stops.forEach((stop) => stop());
    },
    reconcile: (view, key, moment) => {
      const [namespace = '', name = ''] = key.split('/').slice(-2);
      return runsElsewhere(store.view, { kind, namespace, name })
        ? NO_PLAN
        : controller.reconcile(view, key, moment);
    },
  };
}
