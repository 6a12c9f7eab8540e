// Restricts a duty to federated zones, so that federation costs nothing in a standalone zone.

import type { Store } from '../../../consensus/index.ts';
import { charterKey } from '../../objects/federation/charter.ts';
import type { DutyNeed } from '../duties/duty.ts';

export const whileFederated = ({ view, watch }: Pick<Store, 'view' | 'watch'>): DutyNeed => ({
  exists: () => view.get(charterKey) !== undefined,
  watch: (changed) =>
    watch(charterKey, `${charterKey}\0`, view.revision(), { events: changed, ended: changed }),
});
