// Explains a connection for `skein why --from` when the client or the pod may run in another zone.

import type { Store } from '../../../consensus/index.ts';
import { standaloneLinks, type FederationLinks } from '../../../mesh/index.ts';
import type { Clock } from '../../../runtime/index.ts';
import type { ExtraRequest } from '../../api/extra-resources.ts';
import {
  identityOfPod,
  remoteClientEnd,
  remotePodEnd,
} from '../../node/routing/federation/remote-policies.ts';
import { partyOfPod, plainAddress } from '../../node/routing/policies/policies-in-view.ts';
import { refusalIn } from '../../node/routing/policies/policy-evaluator.ts';
import type { ConnectionEnd } from '../../node/routing/policies/verdict.ts';
import { spreadOf } from '../../objects/federation/charter.ts';
import { requestPodDescription } from '../../objects/federation/cross-zone-connection.ts';
import { describePod, type PodDescription } from '../../objects/federation/endpoint-reports.ts';
import type { Objects } from '../../objects/objects.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import {
  explainConnection,
  podNamed,
  targetPorts,
  verdictText,
  withoutKind,
  type Refused,
} from './connection-explanation.ts';

interface ConnectionDependencies {
  readonly objects: Pick<Objects, 'view'>;
  readonly store: Pick<Store, 'view'>;
  /** Default: no links. */
  readonly federation?: Pick<FederationLinks, 'open'>;
  readonly clock: Clock;
}

interface PodName {
  readonly namespace: string;
  readonly name: string;
}

interface FoundPod {
  readonly called: string;
  /** Undefined for a pod of this zone. */
  readonly zone: string | undefined;
  readonly description: PodDescription;
}

/** Looks in this zone first, and then asks the other zones of the namespace. */
async function findPod(
  { objects, store, federation: links = standaloneLinks, clock }: ConnectionDependencies,
  { namespace, name }: PodName,
): Promise<FoundPod | Refused> {
  const called = `pod ${namespace}/${name}`;
  const own = objects.view.get('Pod', namespace, name);
  if (own !== undefined) return { called, zone: undefined, description: describePod(own) };
  const spread = spreadOf(store.view, namespace);
  const zones = spread?.among.filter((zone) => zone !== spread.self) ?? [];
  const responses = await Promise.all(
    zones.map((zone) => requestPodDescription(links, clock, { zone, namespace, pod: name })),
  );
  for (const [index, response] of responses.entries()) {
    const description = response.ok ? response.value.description : undefined;
    const zone = zones[index];
    if (description !== undefined)
      return { called: `${called} in zone ${zone}`, zone, description };
  }
  const unasked = zones.filter((_, index) => !responses[index]!.ok).join(', ');
  const rest = unasked && `; these zones are unreachable or not upgraded: ${unasked}`;
  return { code: 'not-found', why: `there is no pod "${name}" in namespace ${namespace}${rest}` };
}

interface Client {
  readonly called: string;
  readonly zone: string | undefined;
  /** The client as its own egress rules see it, and as the ingress rules of another zone see it. */
  readonly ends: { readonly out: ConnectionEnd; readonly in: ConnectionEnd };
}

/** `zone` is the zone of the destination. */
async function findClient(
  deps: ConnectionDependencies,
  from: string,
  home: string,
  zone: string,
  may: ExtraRequest['may'],
): Promise<Client | Refused> {
  const { view } = deps.objects;
  const records = deps.store.view;
  const client = (called: string, end: ConnectionEnd, out = end, at?: string): Client => ({
    called,
    zone: at,
    ends: { out, in: end },
  });
  if (plainAddress(from) !== undefined) {
    return client(from, remoteClientEnd(view, records, zone, { client: from }));
  }
  const named = podNamed(withoutKind(from), home, may);
  if ('code' in named) return named;
  const own = view.get('Pod', named.namespace, named.name);
  if (own === undefined && from === 'ingress') {
    const identity = { type: 'proxy' } as const;
    const end = remoteClientEnd(view, records, zone, { identity, client: '' });
    return client('the ingress proxy of another zone', end);
  }
  const found = await findPod(deps, named);
  if ('code' in found) return found;
  if (own === undefined) {
    const end = remotePodEnd(view, networkOf(records), named.namespace, found.description);
    return client(found.called, end, end, found.zone);
  }
  const identity = identityOfPod(records, zone, own);
  const end = remoteClientEnd(view, records, zone, { identity, client: '' });
  return client(found.called, end, partyOfPod(view, own));
}

/** Like `explainConnection`, which it uses if both ends are in this zone. */
export async function explainZoneConnection(
  deps: ConnectionDependencies,
  { namespace, name }: PodName,
  asked: { readonly from: string; readonly port: string | null },
  may: ExtraRequest['may'],
): Promise<{ readonly text: string } | Refused> {
  const { view } = deps.objects;
  const records = deps.store.view;
  const own = view.get('Pod', namespace, name);
  const here = own && explainConnection(view, own, asked, may);
  const spread = spreadOf(records, namespace);
  if (spread === undefined) {
    return here ?? { code: 'not-found', why: `pods "${name}" not found` };
  }
  const isComplete =
    here && ('code' in here ? here.code !== 'not-found' : asked.from !== 'ingress');
  if (isComplete) return here;
  const target = await findPod(deps, { namespace, name });
  if ('code' in target) return target;
  const client = await findClient(deps, asked.from, namespace, target.zone ?? spread.self, may);
  if ('code' in client) return client;
  const ports = targetPorts(name, target.description.declared, asked.port);
  if ('code' in ports) return ports;
  const to = remotePodEnd(view, networkOf(records), namespace, target.description);
  const lines = ports.map((port) => {
    const [egress, ingress] = (['out', 'in'] as const).map((direction) =>
      refusalIn(view, { ...port, from: client.ends[direction], to }, direction),
    );
    return verdictText(egress ?? ingress, client.called, target.called, port);
  });
  const caveat =
    client.zone !== undefined && client.zone === target.zone
      ? `Both pods are in zone ${client.zone}. Ask there to include its ClusterNetworkPolicies and ipBlock rules.`
      : "Only this zone's ClusterNetworkPolicies were checked.";
  return { text: [...(here && 'text' in here ? [here.text] : []), ...lines, caveat].join('\n') };
}
