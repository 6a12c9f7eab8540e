// Charter changes by an administrator, as an API resource: removing a zone, or recovering with one surviving zone.

import type { CharterClient } from '../../objects/federation/charter.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import type { Charter } from '../../objects/federation/charter.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';

const zoneChangeObject = ({ epoch, version, voters, zones }: Charter) => ({
  kind: 'ZoneChange',
  apiVersion,
  metadata: {},
  status: { epoch, version, voters, zones: Object.keys(zones) },
});

export type ZoneChange = BuiltBy<typeof zoneChangeObject>;

export const zoneChanges = ({
  charter,
}: {
  readonly charter: Pick<CharterClient, 'remove' | 'recover'>;
}): ExtraResource => ({
  plural: 'zonechanges',
  singular: 'zonechange',
  kind: 'ZoneChange',
  description:
    'Changes the membership of the federation: `spec.remove` removes the named zone, and ' +
    '`spec.recover: true` makes this zone the only voting zone after most were permanently lost.',
  verbs: ['create'],
  handler: async ({ body }) => {
    const { remove, recover } = (body['spec'] ?? {}) as Record<string, unknown>;
    const isRemoval = typeof remove === 'string' && remove !== '' && recover === undefined;
    if (!isRemoval && (recover !== true || remove !== undefined)) {
      return refuse(
        'invalid',
        'exactly one is required: a zone name in spec.remove, or spec.recover: true',
      );
    }
    const changed = isRemoval ? await charter.remove(remove) : await charter.recover();
    if (!changed.ok) return changed;
    return reply(zoneChangeObject(changed.value));
  },
});
