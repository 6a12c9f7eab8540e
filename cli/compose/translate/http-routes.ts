// Collects the HTTP routes of a Compose service, from `x-skein` or from its proxy, and checks that nothing bypasses them.

import { createHash } from 'node:crypto';
import { parsePasswords, PASSWORD_RULE } from '../../../actors/index.ts';
import type { ServiceContext } from './context.ts';
import { EXTENSION, type ServiceExtension } from './extension.ts';
import { ingressOf, passthroughOf, untranslatableText, type IngressObjects } from './ingresses.ts';
import { hashOf, SERVICE_LABEL } from './names.ts';
import { declaredPorts, isNotHttp, mainPortOf, passthroughPortsOf } from './ports.ts';
import { REPLACE_LINE } from './proxy/docker-clients.ts';
import { isGuarded, routeUrl, type Route } from './route.ts';
import { isAnyAddress } from './services.ts';

const ROUTE_KEYS = ['password', 'allow', 'timeout', 'max_body', 'access_log'] as const;
const HASH = /^(\$\w+\$|\{S?SHA\})/;

/** The messages leave out the value, since a pipeline's log may be public. */
function usersOf({ extension, error }: ServiceContext): readonly string[] | undefined {
  return extension.password?.map((entry, index) => {
    const [, user, secret] = /^([^:]+):(.+)$/s.exec(entry) ?? [];
    const line = HASH.test(secret ?? '')
      ? entry
      : `${user}:{SHA}${createHash('sha1')
          .update(secret ?? '')
          .digest('base64')}`;
    const at = [EXTENSION, 'password', ...(extension.password!.length > 1 ? [index] : [])];
    if (secret === undefined)
      error(at, 'must be USER:PASSWORD or USER:HASH, and neither may be empty');
    else if (parsePasswords([line]).users.length === 0)
      error(
        at,
        `has a hash that the ingress cannot check: it takes ${PASSWORD_RULE}. Write each $ as $$`,
      );
    return line;
  });
}

/** What `x-skein` sets for all routes of the service. */
function optionsOf(context: ServiceContext): Partial<Route> {
  const {
    allow,
    timeout: timeoutSeconds,
    max_body: bodyLimitBytes,
    access_log: hasAccessLog,
  } = context.extension;
  const all = { users: usersOf(context), allow, timeoutSeconds, bodyLimitBytes, hasAccessLog };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
}

const hostRoutes = ({
  host: hosts = [],
  path = '/',
  tls = true,
}: ServiceExtension): readonly Route[] =>
  hosts.map((host) => ({ host, path, match: 'segments', tls: tls === true }));

/** A target without a path keeps that of the request. */
function redirectRoutes({
  extension: { redirect = {}, tls = true },
  error,
}: ServiceContext): readonly Route[] {
  return Object.entries(redirect).map(([host, target]) => {
    const url = target.includes('://') ? target : `${tls === false ? 'http' : 'https'}://${target}`;
    const keepsPath = /^\w+:\/\/[^/]+$/.test(url);
    const route: Route = {
      host,
      path: '/',
      match: 'segments',
      tls: tls !== false,
      redirect: { url, keepsPath, isPermanent: true },
    };
    if (
      untranslatableText(route) !== undefined ||
      !/^https?:\/\/\S+$/.test(url) ||
      URL.parse(url)?.host === host
    )
      error(
        [EXTENSION, 'redirect', host],
        `is ${JSON.stringify(target)}, but must be another host name, or a URL without variables`,
      );
    return route;
  });
}

function reportBypasses(context: ServiceContext, guarded: readonly Route[]): void {
  const { service, error } = context;
  if (guarded.length === 0) return;
  const protection = `the ${guarded[0]!.users ? 'password' : 'allow list'} of ${routeUrl(guarded[0]!)}`;
  if (service.network_mode === 'host')
    error(['network_mode'], `would bypass ${protection}: remove it`);
  const routed = guarded.map(({ port }) => port ?? mainPortOf(context));
  for (const [index, port] of (service.ports ?? []).entries()) {
    if (!isAnyAddress(port.host_ip) || port.protocol !== 'tcp') continue;
    if (routed.includes(port.target))
      error(
        ['ports', index],
        `would bypass ${protection}: replace it with \`expose: [${port.target}]\``,
      );
    else if (!isNotHttp(port))
      error(
        ['ports', index],
        `may bypass ${protection}: remove it, or if it does not speak HTTP, name its protocol with \`app_protocol\``,
      );
  }
}

/** `x-skein.host` takes the place of the labels, and must not drop what those protect. */
function reportDroppedProtection(context: ServiceContext): void {
  const { key, name, extension, handover, deployed = [] } = context;
  const lost = handover.guarded.find(({ service }) => service === key);
  if (lost === undefined || (extension.password ?? extension.allow) !== undefined) return;
  const isServed = deployed.some(
    ({ kind, metadata }) =>
      kind === 'Ingress' && metadata.name === name && metadata.labels?.[SERVICE_LABEL] === name,
  );
  const text = `serves ${key} without the protection that ${context.project.locate(lost.at)} gives it. Set ${EXTENSION}.password or ${EXTENSION}.allow; or remove the host, and add ${REPLACE_LINE} at the top level; or remove that protection from the file`;
  if (isServed) context.warn('open-as-before', [EXTENSION, 'host'], text);
  else context.error([EXTENSION, 'host'], text);
}

function reportPort(context: ServiceContext): void {
  const { extension, warn, error } = context;
  const ports = declaredPorts(context)
    .filter(({ protocol }) => protocol === 'TCP')
    .map(({ port }) => port);
  if (ports.length === 0)
    error([EXTENSION, 'host'], `needs the port that serves HTTP: add ${EXTENSION}.port`);
  const others = ports.slice(1).filter((target) => target !== 443 && !isNotHttp({ target }));
  if (extension.port === undefined && others.length > 0)
    warn(
      'port-guessed',
      [EXTENSION, 'host'],
      `leads to port ${ports[0]}, the first of ${ports.join(', ')}: name the one that serves HTTP with ${EXTENSION}.port`,
    );
}

function passedThrough(context: ServiceContext): readonly IngressObjects[] {
  const { name, extension, warn, error } = context;
  for (const key of [...ROUTE_KEYS, 'path'] as const)
    if (key in extension)
      error(
        [EXTENSION, key],
        'cannot apply to connections that are passed through: configure it in the service',
      );
  warn(
    'address-hidden',
    [EXTENSION, 'tls'],
    "hides the visitor's address: the service sees a private one, so its own allow lists do not work",
  );
  const { https, http } = passthroughPortsOf(context);
  const plain = hostRoutes(extension).map((route) => ({ ...route, port: http }));
  return [
    passthroughOf(context, extension.host!, https),
    ...(http === undefined ? [] : [ingressOf(context, name, plain)]),
  ];
}

function hostIngresses(
  context: ServiceContext,
  options: Partial<Route>,
): readonly IngressObjects[] {
  const { name, extension, handover, error } = context;
  reportDroppedProtection(context);
  if (extension.tls === 'passthrough') return passedThrough(context);
  reportPort(context);
  const routes = hostRoutes(extension).map((route) => ({ ...route, ...options }));
  reportBypasses(context, routes.filter(isGuarded));
  const shared = handover.routes.find(
    ({ host, service }) => service !== context.key && extension.host!.includes(host),
  );
  if (shared !== undefined)
    error(
      [EXTENSION, 'host'],
      `is also a host of the proxy's route to ${shared.service}: describe all routes of ${shared.host} in the same way`,
    );
  return [ingressOf(context, name, routes)];
}

const ownIngress = (context: ServiceContext, route: Route): IngressObjects =>
  ingressOf(
    context,
    `${context.name}-${hashOf([route.host, route.path, route.match]).slice(0, 6)}`,
    [route],
  );

function handedIngresses(
  context: ServiceContext,
  options: Partial<Route>,
): readonly IngressObjects[] {
  const { key, images, extension, warn, error } = context;
  const routes = context.routes.map((route) => ({ ...route, ...options }));
  for (const name of ['path', 'tls'] as const)
    if (name in extension) warn('no-effect', [EXTENSION, name], 'has no effect without `host`');
  for (const name of routes.length === 0 ? ROUTE_KEYS : []) {
    if (!(name in extension)) continue;
    // Its ports would be served without the protection.
    (name === 'password' || name === 'allow' ? error : warn.bind(undefined, 'no-effect'))(
      [EXTENSION, name],
      'has no effect without `host`',
    );
  }
  if (routes.length > 0 && mainPortOf(context) === undefined && images.has(key))
    error(
      [],
      `has a route, but neither the file nor the image says which port serves HTTP: add ${EXTENSION}.port`,
    );
  reportBypasses(
    context,
    routes.filter((route) => isGuarded(route) && route.closed === undefined),
  );
  return routes.map((route) => ownIngress(context, route));
}

export function httpRoutesOf(context: ServiceContext): IngressObjects {
  const options = optionsOf(context);
  const all = [
    ...(context.extension.host === undefined ? handedIngresses : hostIngresses)(context, options),
    ...redirectRoutes(context).map((route) => ownIngress(context, route)),
  ];
  return {
    ingresses: all.flatMap(({ ingresses }) => ingresses),
    uploads: all.flatMap(({ uploads }) => uploads),
  };
}
