// The API resource by which `skein spread` asks the zones whether they have a private namespace of that name.

import { z } from 'zod';
import type { Store, StoreView } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { charterOf, entryIn, ownZone, refusingZones } from '../../objects/federation/charter.ts';
import { describeRefusal, keepsPrivate } from '../../objects/federation/private-namespaces.ts';
import {
  queryZones,
  spreadResponse,
  type ZoneQueryDependencies,
} from '../../objects/federation/zone-queries.ts';
import { isEnding } from '../../objects/finalizers.ts';
import type { Objects, ObjectView } from '../../objects/objects.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';

interface SpreadCheckDependencies extends ZoneQueryDependencies {
  readonly store: Pick<Store, 'view'>;
  readonly objects: Pick<Objects, 'view'>;
}

const checkSpec = z.object({
  zones: z.array(z.string()).describe('The zones that are to have the namespace.'),
});
const checkRequest = z.object({ metadata: z.object({ name: z.string().min(1) }), spec: checkSpec });

/** A namespace that is being deleted is no obstacle: the zone joins the spread once it is gone. */
export function wouldRefuse(
  view: Pick<ObjectView, 'get'>,
  records: Pick<StoreView, 'get'>,
  { namespace, home }: { readonly namespace: string; readonly home: string },
): boolean {
  if (isEnding(view.get('Namespace', '', namespace) ?? {})) return false;
  return keepsPrivate(records, { namespace, home, self: ownZone(records) ?? '' });
}

async function checkSpread(
  deps: SpreadCheckDependencies,
  namespace: string,
  zones: readonly string[],
) {
  const { view: records } = deps.store;
  const charter = charterOf(records);
  const self = ownZone(records) ?? '';
  const present = entryIn(charter, namespace);
  const home = present?.home ?? self;
  const others = zones.filter(
    (zone) => zone !== self && charter?.zones[zone]?.isWitness === undefined,
  );
  const ask = { query: 'spread', namespace, name: home } as const;
  const { responses } = await queryZones(deps, others, ask, spreadResponse);
  const known = refusingZones(records, namespace);
  const refusing = others.filter((zone) => responses.get(zone)?.isRefused ?? known.includes(zone));
  // A Placement that is written here would be of this zone's own namespace, and not of the spread.
  if (present !== undefined && wouldRefuse(deps.objects.view, records, { namespace, home }))
    refusing.unshift(self);
  const refusals = refusing.map((zone) => ({ zone, ...describeRefusal(namespace, zone, home) }));
  return { kind: 'SpreadCheck', apiVersion, metadata: { name: namespace }, status: { refusals } };
}

export type SpreadCheck = BuiltBy<typeof checkSpread>;

export const spreadChecks = (deps: SpreadCheckDependencies): ExtraResource => ({
  plural: 'spreadchecks',
  singular: 'spreadcheck',
  kind: 'SpreadCheck',
  description:
    'Names the zones that would refuse a spread of the namespace `metadata.name`, because they have their own ' +
    'namespace of that name. It changes nothing. See `skein spread`.',
  spec: checkSpec,
  verbs: ['create'],
  handler: async ({ body }) => {
    const request = checkRequest.safeParse(body).data;
    if (request === undefined)
      return refuse('invalid', 'metadata.name must name a namespace, and spec.zones list zones');
    return reply(await checkSpread(deps, request.metadata.name, request.spec.zones));
  },
});
