// Translates Compose networks into NetworkPolicies: a service accepts connections only from those that share a network.

import type {
  NetworkPolicy,
  NetworkPolicyEgressRule,
  NetworkPolicyIngressRule,
  NetworkPolicyPeer,
} from 'kubernetes-types/networking/v1.d.ts';
import type { ComposeModel } from '../project.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { EXTENSION, extensionOf } from './extension.ts';
import { compact, metadataOf, objectName, PROJECT_LABEL, selectorOf } from './names.ts';
import { declaredPorts, MAIN_PORT } from './ports.ts';
import { publishedPorts } from './services.ts';
import { sharedNetworksOf } from './shared-networks.ts';

/** Policies select Skein's ingress proxy as if it ran in this namespace. */
const INGRESS_PROXY = {
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ingress-nginx' } },
};

const labelOf = (network: string): string => `network.skein.dev/${objectName(network)}`;

const sharedLabelOf = (name: string): string => `shared-network.skein.dev/${name}`;

/** On the policies of an isolated project. */
const ISOLATED = 'skein.dev/isolated';

/** Pods are labelled with their networks, so a policy also admits services that are deployed later. */
export const networkLabels = (context: ServiceContext): Record<string, string> =>
  Object.fromEntries(
    [
      ...Object.keys(context.service.networks ?? {}).map(labelOf),
      ...sharedNetworksOf(context).map(sharedLabelOf),
    ].map((label) => [label, 'true']),
  );

/** Undefined if the file does not say. */
export const isolationSetting = (model: ComposeModel): boolean | undefined =>
  extensionOf('project', model, () => undefined).isolate;

export const isIsolated = (model: ComposeModel): boolean => isolationSetting(model) !== false;

/** Whether this is the policy of a service that other projects cannot reach. 0.5.0 has not marked those. */
export const isolates = (object: KubeObject): boolean =>
  object.metadata.annotations?.[ISOLATED] === 'true' || podRangesIn([object]) !== undefined;

function membersOf(context: ServiceContext): NetworkPolicyPeer[] {
  const project = { [PROJECT_LABEL]: objectName(context.project.model.name) };
  const networks = Object.keys(context.service.networks ?? {});
  if (networks.length === 0) return [{ podSelector: { matchLabels: project } }];
  return [
    ...networks.map((network) => ({
      podSelector: { matchLabels: { ...project, [labelOf(network)]: 'true' } },
    })),
    ...sharedNetworksOf(context).map((name) => ({
      namespaceSelector: {},
      podSelector: { matchLabels: { [sharedLabelOf(name)]: 'true' } },
    })),
  ];
}

function ingressRules(context: ServiceContext): NetworkPolicyIngressRule[] {
  const { extension, routes, project } = context;
  const hasHost = extension.host !== undefined;
  const published = publishedPorts(context).map(({ target, protocol }) => ({
    port: target,
    protocol: protocol.toUpperCase(),
  }));
  const isOnlyForProxy =
    isIsolated(project.model) ||
    (extension.password ?? extension.allow) !== undefined ||
    extension.tls === 'passthrough';
  const open = [
    ...(hasHost && !isOnlyForProxy ? [{ port: MAIN_PORT, protocol: 'TCP' }] : []),
    ...published,
  ];
  const isProxied = routes.length > 0 || (hasHost && isOnlyForProxy);
  return [
    { from: membersOf(context) },
    ...(open.length > 0 ? [{ ports: open }] : []),
    ...(isProxied && declaredPorts(context).length > 0 ? [{ from: [INGRESS_PROXY] }] : []),
  ];
}

/** All addresses but those of pods. */
function outsideRule(podRanges: readonly string[]): NetworkPolicyEgressRule {
  const block = (cidr: string): NetworkPolicyPeer => ({
    ipBlock: compact({
      cidr,
      except: podRanges.filter((range) => range.includes(':') === cidr.includes(':')),
    }),
  });
  return { to: [block('0.0.0.0/0'), block('::/0')] };
}

/** The ranges with which an earlier deployment has isolated the project. */
export function podRangesIn(deployed: readonly KubeObject[]): readonly string[] | undefined {
  const ranges = deployed
    .flatMap((object) =>
      object.kind === 'NetworkPolicy'
        ? ((object.spec as Partial<NetworkPolicy['spec']>)?.egress ?? [])
        : [],
    )
    .flatMap(({ to = [] }) => to.flatMap(({ ipBlock }) => ipBlock?.except ?? []));
  return ranges.length === 0 ? undefined : [...new Set(ranges)];
}

/** Undefined if the service may connect to anything. */
function egressRules(context: ServiceContext): NetworkPolicyEgressRule[] | undefined {
  const { service, project, podRanges } = context;
  const own = Object.keys(service.networks ?? {});
  const isOffline =
    own.length > 0 && own.every((one) => project.model.networks?.[one]?.internal === true);
  if (isOffline) return [{ to: membersOf(context) }];
  return isIsolated(project.model) && podRanges !== undefined
    ? [{ to: membersOf(context) }, outsideRule(podRanges)]
    : undefined;
}

/** In a project that is not isolated, a service on the default network alone needs no policy. */
export function policyOf(context: ServiceContext): readonly KubeObject[] {
  const { service, name } = context;
  const { model } = context.project;
  const hasNeighbours = Object.values(model.services).some((one) => one.network_mode !== 'host');
  if (service.network_mode === 'host' && hasNeighbours && isolationSetting(model) === undefined)
    context.error(
      ['network_mode'],
      `is host, so in an isolated project the service reaches only the pods on its own machine. Accept that with \`${EXTENSION}: { isolate: true }\` at the top of the file, or open the project with \`false\``,
    );
  const isCutOff = service.network_mode === 'none';
  const isSeparated =
    service.networks !== undefined && Object.keys(model.networks ?? {}).length > 1;
  const egress = isCutOff ? [] : egressRules(context);
  if (egress === undefined && !isSeparated && !isIsolated(model)) return [];
  return [
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: {
        ...metadataOf(context, name),
        ...(isIsolated(model) && { annotations: { [ISOLATED]: 'true' } }),
      },
      spec: compact({
        podSelector: { matchLabels: selectorOf(model.name, name) },
        policyTypes: egress === undefined ? ['Ingress'] : ['Ingress', 'Egress'],
        ingress: isCutOff ? [] : ingressRules(context),
        egress,
      }),
    },
  ];
}
