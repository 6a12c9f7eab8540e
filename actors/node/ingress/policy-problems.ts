// Finds the network policies that keep the proxy away from the pods of an Ingress, for its Events. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import type { HttpBackend } from '../../objects/ingress/http-routes.ts';
import { readAnnotations } from '../../objects/ingress/nginx/annotations.ts';
import type { IngressConfig } from '../../objects/ingress/nginx/zone-config.ts';
import { serviceBackend } from '../../objects/ingress/service-backends.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { slicesOfService } from '../../objects/routing/service-slices.ts';
import { policiesOfCluster, partyOfPod } from '../routing/policies/policies-in-view.ts';
import { refusalIn } from '../routing/policies/policy-evaluator.ts';
import { PROXY_NAMESPACE, remoteSources } from '../routing/policies/proxy-identity.ts';
import type { ConnectionEnd } from '../routing/policies/verdict.ts';
import { crossNamespaceRefusal } from './backend-access.ts';

/** The pods of a Service usually fall under the same policies, so only this many are checked. */
const SAMPLE_LIMIT = 5;

function backendsOf(
  view: ObjectView,
  ingress: Stored<'Ingress'>,
  config: IngressConfig,
  service: string | undefined,
): readonly HttpBackend[] {
  const { rules = [], defaultBackend } = ingress.spec ?? {};
  const named = [
    defaultBackend,
    ...rules.flatMap(({ http }) => http?.paths.map(({ backend }) => backend)),
  ];
  const found = named.flatMap((backend) => {
    const { name, port = {} } = backend?.service ?? {};
    if (service !== undefined && name !== service) return [];
    const one = name && serviceBackend(view, ingress.metadata.namespace, name, port);
    return one && !('problem' in one) ? one : [];
  });
  if (service !== undefined) return found.slice(0, SAMPLE_LIMIT);
  const auth = readAnnotations(ingress, view, config).settings.externalAuth?.server?.backend ?? [];
  return [...new Map(found.concat(auth).map((one) => [JSON.stringify(one), one])).values()];
}

/** The proxies of other zones, if the namespace is shared. */
type RemoteProxy = (namespace: string) => ConnectionEnd | undefined;

function problemOf(
  view: ObjectView,
  backend: HttpBackend,
  remoteProxy?: RemoteProxy,
): string | undefined {
  const { namespace, service, client } = backend;
  const ports = view.get('Service', namespace, service)?.spec?.ports;
  const portName = ports?.find(({ port }) => port === backend.port)?.name ?? '';
  const targets = slicesOfService(view, namespace, service).flatMap((slice) => {
    const port = slice.ports?.find(({ name = '' }) => name === portName)?.port;
    return slice.endpoints.slice(0, SAMPLE_LIMIT).flatMap(({ targetRef }) => {
      const pod = view.getByUid('Pod', targetRef?.uid ?? '');
      return pod === undefined || port === undefined ? [] : { pod, port };
    });
  });
  for (const { pod, port } of targets.slice(0, SAMPLE_LIMIT)) {
    const target = `Service ${namespace}/${service} at port ${port} of its pods`;
    const foreign = crossNamespaceRefusal(view, backend, pod, port);
    if (foreign !== undefined) {
      return `the proxy does not use ${target}, because ${foreign.policies.join(', ')} would refuse pods of namespace ${client}: allow that whole namespace`;
    }
    const from = remoteProxy?.(namespace) ?? remoteSources(view, pod)?.proxy;
    const refusal =
      from && refusalIn(view, { from, to: partyOfPod(view, pod), port, protocol: 'TCP' });
    if (refusal !== undefined) {
      return `${refusal.policies.join(', ')} keeps the proxies of other machines from ${target}: add an ingress rule with the namespaceSelector kubernetes.io/metadata.name=${PROXY_NAMESPACE}`;
    }
  }
  return undefined;
}

/** With `service`, only the backends of that name are checked. */
export function policyProblems(
  view: ObjectView,
  ingress: Stored<'Ingress'>,
  config: IngressConfig,
  service?: string,
  remoteProxy?: RemoteProxy,
): readonly string[] {
  if (view.list('NetworkPolicy').length === 0 && policiesOfCluster(view).length === 0) return [];
  return backendsOf(view, ingress, config, service)
    .filter((one) => one.externalHost === undefined)
    .flatMap((backend) => problemOf(view, backend, remoteProxy) ?? [])
    .slice(0, SAMPLE_LIMIT);
}
