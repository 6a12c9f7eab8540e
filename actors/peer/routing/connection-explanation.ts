// Explains why a pod accepts or refuses connections from another, and which network policies decide that.

import type { ExtraRequest } from '../../api/extra-resources.ts';
import { lastingContainers } from '../../kinds/pod/lasting-containers.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { formatAddress } from '../../values/cidr.ts';
import type { ObjectView } from '../../objects/objects.ts';
import {
  addressesOfPod,
  partyOfPod,
  plainAddress,
} from '../../node/routing/policies/policies-in-view.ts';
import { partyAt, refusalIn } from '../../node/routing/policies/policy-evaluator.ts';
import { remoteSources } from '../../node/routing/policies/proxy-identity.ts';
import { addressesOfNode } from '../../objects/routing/machine-ports.ts';
import type { ConnectionEnd, PolicyDenial } from '../../node/routing/policies/verdict.ts';

const PROTOCOLS = ['TCP', 'UDP', 'SCTP'];

interface Refused {
  readonly code: 'forbidden' | 'invalid' | 'not-found';
  readonly why: string;
}

interface TargetPort {
  readonly port: number;
  readonly protocol: string;
}

interface Caller extends ConnectionEnd {
  /** The name in messages. */
  readonly called: string;
  /** Set for a host process, a `hostNetwork` pod or a proxy: the name of its Node. */
  readonly node?: string | undefined;
}

/** One line for each port. `from` is NAMESPACE/POD, POD, an address or `ingress`; `port` is NUMBER or NUMBER/PROTOCOL. */
export function explainConnection(
  view: ObjectView,
  pod: Stored<'Pod'>,
  { from, port }: { readonly from: string; readonly port: string | null },
  may: ExtraRequest['may'],
): { readonly text: string } | Refused {
  const { name = '', namespace = '' } = pod.metadata ?? {};
  const caller = callerNamed(view, namespace, from, may);
  if ('code' in caller) return caller;
  const doors = port === null ? declaredPorts(pod) : portNamed(port);
  if (doors.length === 0) {
    const why =
      port === null
        ? `pod ${name} declares no port: name one with --port`
        : `"${port}" is not a port: use a form such as 80 or 53/UDP`;
    return { code: 'invalid', why };
  }
  const target = `pod ${namespace}/${name}`;
  const to = partyOfPod(view, pod);
  const lines = sourcesOf(view, caller, pod).flatMap((source) =>
    doors.map((portSpec) => {
      const isLocal = source.node !== undefined && source.node === pod.spec?.nodeName;
      const refusal = isLocal ? undefined : refusalIn(view, { from: source, to, ...portSpec });
      const at = `${portSpec.port}/${portSpec.protocol}`;
      if (refusal === undefined) {
        return `Network policies let ${source.called} connect to ${target} at ${at}.`;
      }
      return `${refusalText(refusal, source.called, target, at)}.`;
    }),
  );
  return { text: lines.join('\n') };
}

/** Connections from another machine reach a pod with an address of the pod network, not with the machine's own. */
function sourcesOf(view: ObjectView, caller: Caller, pod: Stored<'Pod'>): readonly Caller[] {
  const { nodeName } = pod.spec ?? {};
  const node = view.get('Node', '', caller.node ?? '');
  const isRemote = caller.isProxy === true || (node !== undefined && caller.node !== nodeName);
  const remote = isRemote ? remoteSources(view, pod, node) : undefined;
  if (remote === undefined) return [caller.isProxy ? { ...caller, node: nodeName } : caller];
  const seen = (end: ConnectionEnd, name: string): Caller => ({
    ...end,
    called: `${name} (source address ${end.addresses.map(formatAddress).join(', ')})`,
  });
  const proxy = seen(remote.proxy, `the ingress proxy of ${remote.node}`);
  if (caller.isProxy === true) return [proxy];
  return [seen(remote.host, caller.called), ...(caller.called.startsWith('pod ') ? [] : [proxy])];
}

function refusalText(
  { direction, policies }: PolicyDenial,
  caller: string,
  target: string,
  at: string,
): string {
  const names = policies.join(', ');
  return direction === 'out'
    ? `${caller} may not connect to ${target} at ${at}: egress denied by ${names}`
    : `${target} accepts nothing from ${caller} at ${at}: ingress denied by ${names}`;
}

function callerNamed(
  view: ObjectView,
  home: string,
  from: string,
  may: ExtraRequest['may'],
): Caller | Refused {
  const address = plainAddress(from);
  const at = address && podsAt(view, formatAddress(address));
  // If engines have their own CNI networks, pods on different machines may have the same address.
  if (at !== undefined && at.length !== 1) {
    const node = view.list('Node').find((one) => addressesOfNode(one).includes(from));
    return { called: from, node: node?.metadata?.name, ...partyAt(view, from) };
  }
  const called = at?.[0] ?? from.replace(/^pods?\//, '');
  const [name = '', namespace = home] = called.split('/').toReversed();
  const action = { group: '', resource: 'pods', subresource: '', name, verb: 'get', namespace };
  if (!may(action)) {
    return { code: 'forbidden', why: `you may not see pods in namespace ${namespace}` };
  }
  const pod = view.get('Pod', namespace, name);
  if (pod !== undefined) {
    const node = pod.spec?.hostNetwork === true ? pod.spec.nodeName : undefined;
    return { called: `pod ${namespace}/${name}`, node, ...partyOfPod(view, pod) };
  }
  if (from === 'ingress') return { called: 'the ingress proxy', addresses: [], isProxy: true };
  const why = `there is no pod "${name}" in namespace ${namespace}: use POD, NAMESPACE/POD or an address`;
  return { code: 'not-found', why };
}

/** The pods whose own IP is this address, as NAMESPACE/POD. */
const podsAt = (view: ObjectView, address: string): readonly string[] =>
  view
    .list('Pod')
    .filter((pod) => pod.spec?.hostNetwork !== true && addressesOfPod(pod).includes(address))
    .map(({ metadata }) => `${metadata?.namespace}/${metadata?.name}`);

const declaredPorts = ({ spec }: Stored<'Pod'>): readonly TargetPort[] =>
  lastingContainers(spec).flatMap(({ ports = [] }) =>
    ports.map(({ containerPort: port, protocol = 'TCP' }) => ({ port, protocol })),
  );

function portNamed(text: string): readonly TargetPort[] {
  const [number = '', protocol = 'TCP'] = text.toUpperCase().split('/');
  const port = /^\d{1,5}$/.test(number) ? Number(number) : 0;
  return port > 0 && port < 65_536 && PROTOCOLS.includes(protocol) ? [{ port, protocol }] : [];
}
