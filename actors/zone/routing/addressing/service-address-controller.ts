// Mirrors the cluster IPs of Services as IPAddress objects, as Kubernetes has them. The allocation does not depend on
// these objects.

import type { Service } from 'kubernetes-types/core/v1.d.ts';
import { randomUuid } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { canonicalAddress } from '../../../values/cidr.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import { familyOf } from '../../../objects/routing/range-rules.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { NO_PLAN, type Controller, type Moment, type Plan } from '../../duties/controller.ts';

/** These labels distinguish the controller's objects from those that users created. */
const MANAGER_KEY = 'ipaddress.kubernetes.io/managed-by';
const MANAGER = 'ipallocator.k8s.io';
const FAMILY_KEY = 'ipaddress.kubernetes.io/ip-family';

/** The Service's cluster IPs in the canonical form of IPAddress names. `None` is skipped. */
const addressesOf = (service: Readonly<Service> | undefined): readonly string[] =>
  (service?.spec?.clusterIPs ?? []).flatMap((text) => canonicalAddress(text) ?? []);

const isOurs = ({ metadata }: Stored<'IPAddress'>): boolean =>
  metadata.labels?.[MANAGER_KEY] === MANAGER;

function reconcile(view: ObjectView, address: string, { nowMs, random }: Moment): Plan {
  const [holder] = view.listLeadingTo('Service', { address });
  const isHeld = addressesOf(holder).includes(address);
  const shown = view.get('IPAddress', '', address);
  // A user created the object by hand.
  if (shown !== undefined && !isOurs(shown)) return NO_PLAN;
  const { namespace = '', name = '' } = (isHeld ? holder?.metadata : undefined) ?? {};
  const parent = shown?.spec?.parentRef;
  if (parent?.namespace === namespace && parent.name === name) return NO_PLAN;
  // An IPAddress's parent cannot change, so the next object is created when this one is gone.
  if (shown !== undefined)
    return { writes: [{ type: 'delete', kind: 'IPAddress', object: shown }] };
  if (!isHeld) return NO_PLAN;
  const given = {
    metadata: {
      name: address,
      labels: { [FAMILY_KEY]: familyOf(address), [MANAGER_KEY]: MANAGER },
    },
    spec: { parentRef: { resource: 'services', namespace, name } },
  };
  const made = prepareCreate('IPAddress', given, { nowMs, uid: randomUuid(random) });
  if (!made.ok) throw new Error(`${address} is not a valid Service address: ${made.message}`);
  return { writes: [{ type: 'create', kind: 'IPAddress', object: made.object }] };
}

export const serviceAddressController: Controller = {
  name: 'service-addresses',
  writes: { IPAddress: ['create', 'delete'] },
  kinds: ['Service', 'IPAddress'],
  keysOf: ({ kind, key, object, previous }) => {
    if (kind === 'IPAddress') return object === undefined ? [key.name] : [];
    const [next, old] = [object, previous].map((one) => addressesOf(one as Service | undefined));
    return next!.join() === old!.join() ? [] : [...new Set([...next!, ...old!])];
  },
  *allKeys(view) {
    for (const { name } of view.keys('IPAddress')) yield name;
    for (const { namespace, name } of view.keys('Service')) {
      yield* addressesOf(view.get('Service', namespace, name));
    }
  },
  reconcile,
};
