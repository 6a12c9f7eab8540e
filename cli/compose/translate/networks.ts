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

/** Policies select Skein's ingress proxy as if it ran in this namespace. */
const INGRESS_PROXY = {
  namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'ingress-nginx' } },
};

const labelOf = (network: string): string => `network.skein.dev/${objectName(network)}`;

/** Pods are labelled with their networks, so a policy also admits services that are deployed later. */
export const networkLabels = ({ service }: ServiceContext): Record<string, string> =>
  Object.fromEntries(Object.keys(service.networks ?? {}).map((name) => [labelOf(name), 'true']));

export const isIsolated = (model: ComposeModel): boolean =>
  extensionOf('project', model, () => undefined).isolate === true;

/** As under Docker, an external network connects isolated projects. */
function membersOf({ service, project: { model } }: ServiceContext): NetworkPolicyPeer[] {
  const project = { [PROJECT_LABEL]: objectName(model.name) };
  const networks = Object.keys(service.networks ?? {});
  if (networks.length === 0) return [{ podSelector: { matchLabels: project } }];
  return networks.map((network) =>
    isIsolated(model) && model.networks?.[network]?.external === true
      ? { namespaceSelector: {}, podSelector: { matchLabels: { [labelOf(network)]: 'true' } } }
      : { podSelector: { matchLabels: { ...project, [labelOf(network)]: 'true' } } },
  );
}

function ingressRules(context: ServiceContext): NetworkPolicyIngressRule[] {
  const { extension, routes, project } = context;
  const hasHost = extension.host !== undefined;
  const published = publishedPorts(context).map(({ target, protocol }) => ({
    port: target,
    protocol: protocol.toUpperCase(),
  }));
  // A project of 0.4.0 may rely on reaching the port of a host from other namespaces.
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

/** A service on the default network alone needs no policy, unless other networks or projects are to be kept out. */
export function policyOf(context: ServiceContext): readonly KubeObject[] {
  const { service, name } = context;
  const { model } = context.project;
  if (service.network_mode === 'host' && isIsolated(model))
    context.warn(
      ['network_mode'],
      `is host, so ${EXTENSION}.isolate does not cover the service, and it reaches only the project's pods on its own machine`,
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
      metadata: metadataOf(context, name),
      spec: compact({
        podSelector: { matchLabels: selectorOf(model.name, name) },
        policyTypes: egress === undefined ? ['Ingress'] : ['Ingress', 'Egress'],
        ingress: isCutOff ? [] : ingressRules(context),
        egress,
      }),
    },
  ];
}
