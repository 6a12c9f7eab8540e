// Restricts a duty to federated zones, so that federation costs nothing in a standalone zone.

import type { Store } from '../../../consensus/index.ts';
import { charterKey, charterRecord } from '../../objects/federation/charter.ts';
import type { DutyNeed } from '../duties/duty.ts';

export const whileFederated = ({ view, watch }: Pick<Store, 'view' | 'watch'>): DutyNeed => ({
  exists: () => view.get(charterKey) !== undefined,
  watch: (changed) => charterRecord.watch({ view, watch }, changed),
});
