// Translates Compose networks into NetworkPolicies: a service accepts connections only from those that share a network.

import type { ComposeModel } from '../project.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { compact, metadataOf, objectName, PROJECT_LABEL, selectorOf } from './names.ts';
import { MAIN_PORT } from './ports.ts';
import { publishedPorts } from './services.ts';

const labelOf = (network: string): string => `network.skein.dev/${objectName(network)}`;

/** Pods are labelled with their networks, so a policy also admits services that are deployed later. */
export const networkLabels = ({ service }: ServiceContext): Record<string, string> =>
  Object.fromEntries(Object.keys(service.networks ?? {}).map((name) => [labelOf(name), 'true']));

const isInternal = (model: ComposeModel, network: string): boolean =>
  model.networks?.[network]?.internal === true;

/** A service on the default network alone needs no policy, unless other networks are to be kept out. */
export function policyOf(context: ServiceContext): readonly KubeObject[] {
  const { service, extension, name } = context;
  const { model } = context.project;
  const own = Object.keys(service.networks ?? {});
  const isCutOff = service.network_mode === 'none';
  const isOffline = isCutOff || (own.length > 0 && own.every((one) => isInternal(model, one)));
  const isSeparated = own.length > 0 && Object.keys(model.networks ?? {}).length > 1;
  if (!isOffline && !isSeparated) return [];
  const members = own.map((network) => ({
    podSelector: {
      matchLabels: { [PROJECT_LABEL]: objectName(model.name), [labelOf(network)]: 'true' },
    },
  }));
  const ports = [
    ...(extension.host === undefined ? [] : [{ port: MAIN_PORT, protocol: 'TCP' }]),
    ...publishedPorts(context).map(({ target, protocol }) => ({
      port: target,
      protocol: protocol.toUpperCase(),
    })),
  ];
  return [
    {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      metadata: metadataOf(context, name),
      spec: compact({
        podSelector: { matchLabels: selectorOf(model.name, name) },
        policyTypes: isOffline ? ['Ingress', 'Egress'] : ['Ingress'],
        ingress: isCutOff ? [] : [{ from: members }, ...(ports.length > 0 ? [{ ports }] : [])],
        egress: isOffline && !isCutOff ? [{ to: members }] : [],
      }),
    },
  ];
}
