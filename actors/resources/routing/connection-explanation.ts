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
import { isolationRemedy } from '../../kinds/pod/compose-pod.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';
import { selectorOf } from '../../kinds/values/label-selectors.ts';

const PROTOCOLS = ['TCP', 'UDP', 'SCTP'];

export interface Refused {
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
  const { name, namespace } = pod.metadata;
  const caller = callerNamed(view, namespace, from, may);
  if ('code' in caller) return caller;
  const ports = targetPorts(name, declaredPorts(pod), port);
  if ('code' in ports) return ports;
  const target = `pod ${namespace}/${name}`;
  const to = partyOfPod(view, pod);
  const lines = sourcesOf(view, caller, pod).flatMap((source) =>
    ports.map((portSpec) => {
      const isLocal = source.node !== undefined && source.node === pod.spec?.nodeName;
      const refusal = isLocal ? undefined : refusalIn(view, { from: source, to, ...portSpec });
      return { text: verdictText(refusal, source.called, target, portSpec), refusal };
    }),
  );
  const client = caller.pod && view.getByUid('Pod', caller.pod.uid);
  const isRefused = lines.some(({ refusal }) => refusal !== undefined);
  const remedy = isRefused && client !== undefined ? isolationRemedy(client, pod) : undefined;
  return { text: [...lines.map(({ text }) => text), ...(remedy ? [`${remedy}.`] : [])].join('\n') };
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

/** The port that the user has named, or else the declared ports of the pod. */
export function targetPorts(
  pod: string,
  declared: readonly TargetPort[],
  port: string | null,
): readonly TargetPort[] | Refused {
  const ports = port === null ? declared : portNamed(port);
  if (ports.length > 0) return ports;
  const why =
    port === null
      ? `pod ${pod} declares no port: name one with --port`
      : `"${port}" is not a port: use a form such as 80 or 53/UDP`;
  return { code: 'invalid', why };
}

export function verdictText(
  denial: PolicyDenial | undefined,
  caller: string,
  target: string,
  { port, protocol }: TargetPort,
): string {
  const at = `${port}/${protocol}`;
  if (denial === undefined) return `Network policies let ${caller} connect to ${target} at ${at}.`;
  const names = denial.policies.join(', ');
  return denial.direction === 'out'
    ? `${caller} may not connect to ${target} at ${at}: egress denied by ${names}.`
    : `${target} accepts nothing from ${caller} at ${at}: ingress denied by ${names}.`;
}

export const withoutKind = (from: string): string => from.replace(/^pods?\//, '');

/** Parses POD or NAMESPACE/POD, and checks that the user may see that pod. */
export function podNamed(
  text: string,
  home: string,
  may: ExtraRequest['may'],
): { readonly namespace: string; readonly name: string } | Refused {
  const [name = '', namespace = home] = text.split('/').toReversed();
  const action = { group: '', resource: 'pods', subresource: '', name, verb: 'get', namespace };
  return may(action)
    ? { namespace, name }
    : { code: 'forbidden', why: `you may not see pods in namespace ${namespace}` };
}

/** A running pod of the workload with this name. */
export function podOfWorkload(
  view: ObjectView,
  namespace: string,
  name: string,
): Stored<'Pod'> | undefined {
  const workload =
    view.get('Deployment', namespace, name) ??
    view.get('StatefulSet', namespace, name) ??
    view.get('DaemonSet', namespace, name);
  const selector = selectorOf(workload?.spec?.selector);
  return (
    selector && view.listSelected('Pod', namespace, selector).find((pod) => !isPodTerminal(pod))
  );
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
    return { called: from, node: node?.metadata.name, ...partyAt(view, from) };
  }
  const named = podNamed(at?.[0] ?? withoutKind(from), home, may);
  if ('code' in named) return named;
  const { namespace, name } = named;
  const pod = view.get('Pod', namespace, name) ?? podOfWorkload(view, namespace, name);
  if (pod !== undefined) {
    const node = pod.spec?.hostNetwork === true ? pod.spec.nodeName : undefined;
    return { called: `pod ${namespace}/${pod.metadata.name}`, node, ...partyOfPod(view, pod) };
  }
  if (from === 'ingress') return { called: 'the ingress proxy', addresses: [], isProxy: true };
  const why = `there is no pod "${name}" in namespace ${namespace}: use a workload, POD, NAMESPACE/POD or an address`;
  return { code: 'not-found', why };
}

/** The pods whose own IP is this address, as NAMESPACE/POD. */
const podsAt = (view: ObjectView, address: string): readonly string[] =>
  view
    .list('Pod')
    .filter((pod) => pod.spec?.hostNetwork !== true && addressesOfPod(pod).includes(address))
    .map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);

const declaredPorts = ({ spec }: Stored<'Pod'>): readonly TargetPort[] =>
  lastingContainers(spec).flatMap(({ ports = [] }) =>
    ports.map(({ containerPort: port, protocol = 'TCP' }) => ({ port, protocol })),
  );

function portNamed(text: string): readonly TargetPort[] {
  const [number = '', protocol = 'TCP'] = text.toUpperCase().split('/');
  const port = /^\d{1,5}$/.test(number) ? Number(number) : 0;
  return port > 0 && port < 65_536 && PROTOCOLS.includes(protocol) ? [{ port, protocol }] : [];
}
