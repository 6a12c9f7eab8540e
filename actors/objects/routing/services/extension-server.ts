// How a peer calls the API server of a user that an APIService names.

import type { APIService } from '../../../kinds/apiregistration/api-service-fields.ts';
import type { Requester } from '../../../kinds/kind-definition.ts';
import type { ObjectView } from '../../objects.ts';
import { frontProxyClient } from './front-proxy.ts';
import type { ServicePlace } from './service-backend.ts';
import { serviceHost } from './service-client.ts';
import type { ServiceQuestion, ServiceTls } from './service-client.ts';

const ANSWER_LIMIT_BYTES = 4 * 1024 * 1024;

/** Undefined for a group and version that are served here. */
export function placeOfServer({ spec }: Readonly<APIService>): ServicePlace | undefined {
  if (spec?.service === undefined) return undefined;
  const { namespace = '', name = '', port = 443 } = spec.service;
  return { namespace, name, port };
}

/** What the server must answer to a GET. */
export const discoveryPath = ({ spec }: Readonly<APIService>): string => {
  const { group = '', version = '' } = spec ?? {};
  return group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
};

export function tlsOfServer(
  view: Pick<ObjectView, 'get'>,
  { spec }: Readonly<APIService>,
  place: ServicePlace,
): ServiceTls {
  const { caBundle = '', insecureSkipTLSVerify = false } = spec ?? {};
  return {
    servername: serviceHost(place),
    ...(caBundle === '' ? {} : { ca: Buffer.from(caBundle, 'base64').toString() }),
    rejectUnauthorized: !insecureSkipTLSVerify,
    ...frontProxyClient(view),
  };
}

/** A header's value may have any bytes, but Node takes them only as letters of Latin-1. */
const bytes = (text: string): string => Buffer.from(text).toString('latin1');

/** A key may have signs that are not allowed in the name of a header. */
const escapedKey = (key: string): string =>
  bytes(key).replace(
    /[^!#$&'*+\-.0-9A-Z^_`a-z|~]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  );

/** Tells the server who asks. Nobody else may set these headers. */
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

/** In whose name peers ask a server for themselves. */
export const AGGREGATOR: Requester = {
  name: 'system:kube-aggregator',
  groups: ['system:masters'],
};

/** A GET for JSON that a peer needs itself. Undefined for a group and version that are served here. */
export function questionToServer(
  view: Pick<ObjectView, 'get'>,
  server: Readonly<APIService>,
  path: string,
  timeoutMs: number,
): ServiceQuestion | undefined {
  const service = placeOfServer(server);
  if (service === undefined) return undefined;
  return {
    service,
    tls: tlsOfServer(view, server, service),
    path,
    headers: { accept: 'application/json', ...identityHeaders(AGGREGATOR) },
    timeoutMs,
    answerLimitBytes: ANSWER_LIMIT_BYTES,
  };
}
