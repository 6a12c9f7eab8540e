// The API resource behind `skein zones accept`: deletes mirrored objects that no longer exist in the home zone.

import { ok } from '../../../runtime/index.ts';
import type { Store } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { inNameOf } from '../../objects/store/object-store.ts';
import { ownZone } from '../../objects/federation/charter.ts';
import { acceptedKey, conflictOf } from '../../zone/federation/mirroring/mirror-conflict.ts';
import { ACCEPTANCES } from '../../zone/federation/mirroring/record-rules.ts';
import { apiVersion, refuse } from '../extra-replies.ts';

export const acceptances = ({
  store,
}: {
  readonly store: Pick<Store, 'view' | 'transact'>;
}): ExtraResource => ({
  plural: ACCEPTANCES,
  singular: 'acceptance',
  kind: 'Acceptance',
  description:
    "Deletes this zone's mirrored objects that no longer exist in the home zone of the namespace " +
    '`metadata.name`. See `skein zones accept`.',
  verbs: ['create'],
  handler: async ({ body, behalf }) => {
    const { name } = (body['metadata'] ?? {}) as { readonly name?: unknown };
    if (typeof name !== 'string' || name === '') {
      return refuse('invalid', 'metadata.name must be the name of the namespace');
    }
    const finding = conflictOf(store.view, ownZone(store.view) ?? '', name);
    if (finding?.lacking === undefined) {
      return refuse(
        'invalid',
        `this zone has no mirrored objects of ${name} that its home zone lacks`,
      );
    }
    const success = [{ type: 'put', key: acceptedKey(name), value: '' }] as const;
    const written = await store.transact({ compare: [], success }, inNameOf(behalf));
    if (!written.ok) return written;
    return ok({ body: { kind: 'Acceptance', apiVersion, metadata: { name } } });
  },
});
