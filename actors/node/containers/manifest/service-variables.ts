// The environment variables that describe Services, such as `WEB_SERVICE_HOST`. Pure.

import { API_SERVICE } from '../../../objects/routing/cluster-addresses.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { isComposePod } from '../../../kinds/pod/compose-pod.ts';

/**
 * The variables for the Services in the pod's namespace, unless enableServiceLinks is false, and for the
 * `kubernetes` Service. A Compose service does not get those, because programs take them as a sign to use the API.
 */
export function serviceVariables(
  pod: Stored<'Pod'>,
  objects: Pick<ObjectView, 'get' | 'list'>,
): Readonly<Record<string, string>> {
  const api = isComposePod(pod)
    ? undefined
    : objects.get('Service', API_SERVICE.namespace, API_SERVICE.name);
  const linked =
    pod.spec?.enableServiceLinks === false ? [] : objects.list('Service', pod.metadata.namespace);
  const variables: Record<string, string> = {};
  for (const service of [...(api === undefined ? [] : [api]), ...linked]) {
    if (hasAddress(service)) Object.assign(variables, variablesOf(service));
  }
  return variables;
}

const hasAddress = ({ spec }: Stored<'Service'>): boolean =>
  !['', 'None'].includes(spec?.clusterIP ?? '') && (spec?.ports ?? []).length > 0;

function variablesOf({ metadata, spec }: Stored<'Service'>): Record<string, string> {
  const name = variableName(metadata.name);
  const address = spec?.clusterIP ?? '';
  const host = address.includes(':') ? `[${address}]` : address;
  const ports = spec?.ports ?? [];
  const variables: Record<string, string> = {
    [`${name}_SERVICE_HOST`]: address,
    [`${name}_SERVICE_PORT`]: String(ports[0]!.port),
  };
  for (const [i, { name: portName = '', port, protocol = 'TCP' }] of ports.entries()) {
    if (portName !== '') variables[`${name}_SERVICE_PORT_${variableName(portName)}`] = String(port);
    const url = `${protocol.toLowerCase()}://${host}:${port}`;
    const prefix = `${name}_PORT_${port}_${protocol.toUpperCase()}`;
    if (i === 0) variables[`${name}_PORT`] = url;
    variables[prefix] = url;
    variables[`${prefix}_PROTO`] = protocol.toLowerCase();
    variables[`${prefix}_PORT`] = String(port);
    variables[`${prefix}_ADDR`] = address;
  }
  return variables;
}

const variableName = (name: string): string => name.toUpperCase().replaceAll('-', '_');
