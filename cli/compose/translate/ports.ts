// The ports that a Compose service declares.

import type { ComposePort } from '../project.ts';
import type { ServiceContext } from './context.ts';

/** Routes name this port instead of its number, so old and new pods both serve while the number changes. */
export const MAIN_PORT = 'main';
/** Longer ranges in `expose` are not listed. Services reach them anyway. */
const RANGE_LIMIT = 100;

/** The well-known ports of databases, caches and brokers. */
export const DATABASE_PORTS: ReadonlySet<number> = new Set([
  1433, 1521, 2379, 3306, 4222, 5432, 5672, 5984, 6379, 7687, 8123, 9042, 9092, 9200, 11_211,
  26_257, 27_017,
]);

/** Well-known ports of other protocols. Any other TCP port is shown as an HTTP URL. */
export const NOT_HTTP: ReadonlySet<number> = new Set([
  21, 22, 25, 53, 143, 389, 465, 587, 993, 1433, 1883, 3306, 4222, 5432, 5672, 6379, 9092, 9229,
  11_211, 27_017,
]);

export const isNotHttp = ({
  target,
  app_protocol: name,
}: Pick<ComposePort, 'target' | 'app_protocol'>): boolean =>
  name === undefined ? NOT_HTTP.has(target) : !/http|h2|ws|grpc/i.test(name);

/** The container's ports that get what visitors send to ports 443 and 80 of a host with TLS passthrough. */
export function passthroughPortsOf({ service, extension }: ServiceContext): {
  readonly https: number;
  readonly http: number | undefined;
} {
  const tcp = (service.ports ?? []).filter(({ protocol }) => protocol === 'tcp');
  const behind = (port: number): number | undefined =>
    (
      tcp.find(({ published }) => Number(published) === port) ??
      tcp.find(({ target }) => target === port)
    )?.target;
  return { https: extension.port ?? behind(443) ?? 443, http: behind(80) };
}

/** The port of the routes that name none. That of `x-skein.host` is the first of the file that may serve HTTP. */
function usualPort({ key, service, routes, images }: ServiceContext): number | undefined {
  const written = [
    ...(service.expose ?? []).map((one) => Number.parseInt(one, 10)),
    ...(service.ports ?? []).map(({ target }) => target),
  ];
  const ofImage = images.get(key)?.ports;
  const all = [...new Set([...written, ...(ofImage ?? [])])];
  const { portChoice } = routes.find(({ port }) => port === undefined) ?? {};
  if (portChoice === 'only' && all.length > 1) return 80;
  const ranked = portChoice === 'lowest' ? all.toSorted((a, b) => a - b) : all;
  return ranked.find((target) => !isNotHttp({ target })) ?? ranked[0];
}

/** As for a Git server that publishes its SSH port before that of its site. */
function wouldServeOtherProtocol({ service, extension }: ServiceContext): boolean {
  const first = service.ports?.find(({ protocol }) => protocol === 'tcp');
  return extension.host !== undefined && first !== undefined && isNotHttp(first);
}

function routedPorts(context: ServiceContext): readonly number[] {
  const { extension, routes } = context;
  if (extension.tls === 'passthrough' && extension.host !== undefined)
    return [passthroughPortsOf(context).https];
  if (extension.port !== undefined && routes.length === 0) return [extension.port];
  const usual = extension.port ?? usualPort(context);
  // The routes without a port get the main one, which is the first.
  const isUsualFirst =
    extension.port !== undefined ||
    routes.some(({ port }) => port === undefined) ||
    wouldServeOtherProtocol(context);
  return [isUsualFirst ? usual : undefined, ...routes.map(({ port }) => port)].filter(
    (port) => port !== undefined,
  );
}

export interface DeclaredPort {
  readonly port: number;
  /** `TCP`, `UDP` or `SCTP`. */
  readonly protocol: string;
  readonly name: string;
}

/** The ports of the routes, `ports` and `expose`, in this order. The first TCP port is the main port. */
export function declaredPorts(context: ServiceContext): readonly DeclaredPort[] {
  const { service } = context;
  const exposed = (service.expose ?? []).flatMap((entry) => {
    const [range = '', protocol = 'tcp'] = entry.split('/');
    const [first = 0, last = first] = range.split('-').map(Number);
    const length = last - first < RANGE_LIMIT ? last - first + 1 : 0;
    return Array.from({ length }, (_, offset) => ({ target: first + offset, protocol }));
  });
  const named = routedPorts(context).map((target) => ({ target, protocol: 'tcp' }));
  const byName = new Map(
    [...named, ...(service.ports ?? []), ...exposed].map(({ target, protocol }) => [
      `${protocol.toLowerCase()}-${target}`,
      { port: target, protocol: protocol.toUpperCase() },
    ]),
  );
  const main = [...byName.keys()].find((name) => name.startsWith('tcp-'));
  return [...byName].map(([name, port]) => ({ ...port, name: name === main ? MAIN_PORT : name }));
}

export const mainPortOf = (context: ServiceContext): number | undefined =>
  declaredPorts(context).find(({ name }) => name === MAIN_PORT)?.port;
