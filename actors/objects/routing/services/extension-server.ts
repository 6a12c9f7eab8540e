// How a peer calls the extension API server that an APIService names.

import type { APIService } from '../../../kinds/apiregistration/api-service-fields.ts';
import type { Requester } from '../../../kinds/kind-definition.ts';
import type { ObjectView } from '../../objects.ts';
import { frontProxyClient } from './front-proxy.ts';
import type { ServicePortRef } from './service-backend.ts';
import { serviceHost, type ServiceRequest, type ServiceTls } from './service-client.ts';

const RESPONSE_LIMIT_BYTES = 4 * 1024 * 1024;

/** The Service of an APIService's extension server; undefined if Skein serves the group and version itself. */
export function serviceOfServer({ spec }: Readonly<APIService>): ServicePortRef | undefined {
  if (spec?.service === undefined) return undefined;
  const { namespace = '', name = '', port = 443 } = spec.service;
  return { namespace, name, port };
}

/** The discovery path, on which the server must answer a GET. */
export const discoveryPath = ({ spec }: Readonly<APIService>): string => {
  const { group = '', version = '' } = spec ?? {};
  return group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
};

export function tlsOfServer(
  view: Pick<ObjectView, 'get'>,
  { spec }: Readonly<APIService>,
  target: ServicePortRef,
): ServiceTls {
  const { caBundle = '', insecureSkipTLSVerify = false } = spec ?? {};
  return {
    servername: serviceHost(target),
    ...(caBundle === '' ? {} : { ca: Buffer.from(caBundle, 'base64').toString() }),
    rejectUnauthorized: !insecureSkipTLSVerify,
    ...frontProxyClient(view),
  };
}

/** A header value may contain any bytes, but Node accepts them only as Latin-1 characters. */
const bytes = (text: string): string => Buffer.from(text).toString('latin1');

/** A key may contain characters that are not allowed in a header name. */
const escapedKey = (key: string): string =>
  bytes(key).replace(
    /[^!#$&'*+\-.0-9A-Z^_`a-z|~]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  );

/** The headers that identify the requesting user to the server. Clients must not be able to set them. */
export const identityHeaders = ({
  name,
  uid = '',
  groups,
  extra = {},
}: Requester): Record<string, string | string[]> => ({
  'x-remote-user': bytes(name),
  ...(uid === '' ? {} : { 'x-remote-uid': bytes(uid) }),
  ...(groups.length === 0 ? {} : { 'x-remote-group': groups.map(bytes) }),
  ...Object.fromEntries(
    Object.entries(extra).map(([key, values]) => [
      `x-remote-extra-${escapedKey(key)}`,
      values.map(bytes),
    ]),
  ),
});

/** The identity under which peers make their own requests to a server. */
export const AGGREGATOR: Requester = {
  name: 'system:kube-aggregator',
  groups: ['system:masters'],
};

/**
 * A GET request for JSON that a peer makes on its own behalf. Undefined if Skein serves the group and version itself.
 */
export function requestToServer(
  view: Pick<ObjectView, 'get'>,
  server: Readonly<APIService>,
  path: string,
  timeoutMs: number,
): ServiceRequest | undefined {
  const service = serviceOfServer(server);
  if (service === undefined) return undefined;
  return {
    service,
    tls: tlsOfServer(view, server, service),
    path,
    headers: { accept: 'application/json', ...identityHeaders(AGGREGATOR) },
    timeoutMs,
    responseLimitBytes: RESPONSE_LIMIT_BYTES,
  };
}
