// Lets the names of a replaced proxy lead to the ingress. Services use its aliases to reach each other's public hosts.

import { isValidAlias, LEADS_TO_INGRESS } from '../../../../actors/index.ts';
import type { KubeObject, ServiceContext } from '../context.ts';
import { extensionOf } from '../extension.ts';
import { metadataOf, objectName } from '../names.ts';
import { aliasesOf } from '../services.ts';
import { replacedProxies } from './docker-clients.ts';

/** The Services belong to the first service that has an Ingress. */
export function proxyNamesOf(
  context: ServiceContext,
  [ingress]: readonly KubeObject[],
): readonly KubeObject[] {
  const { project, handover } = context;
  const { services } = project.enabled;
  const hasIngress = (key: string): boolean =>
    handover.routes.some(({ service }) => service === key) ||
    extensionOf('service', services[key]!, () => undefined).host !== undefined;
  if (ingress === undefined || Object.keys(services).find(hasIngress) !== context.key) return [];
  return replacedProxies(project).map((key) => {
    const name = objectName(key);
    const proxy = {
      ...context,
      key,
      name,
      service: services[key]!,
      project: { ...project, model: project.enabled },
    };
    const aliases = aliasesOf(proxy).filter(isValidAlias).join();
    const annotations = {
      [LEADS_TO_INGRESS]: ingress.metadata.name,
      ...(aliases && { 'skein.dev/dns-aliases': aliases }),
    };
    const metadata = { ...metadataOf(context, name), annotations };
    return { apiVersion: 'v1', kind: 'Service', metadata, spec: { clusterIP: 'None' } };
  });
}
