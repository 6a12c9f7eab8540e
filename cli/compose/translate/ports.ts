// The ports that a Compose service declares.

import type { ServiceContext } from './context.ts';

/** Routes name this port instead of its number, so old and new pods both serve while the number changes. */
export const MAIN_PORT = 'main';
/** Longer ranges in `expose` are not listed. Services reach them anyway. */
const RANGE_LIMIT = 100;

export interface DeclaredPort {
  readonly port: number;
  /** `TCP`, `UDP` or `SCTP`. */
  readonly protocol: string;
  readonly name: string;
}

/** The ports of `x-skein.port`, `ports` and `expose`, in this order. The first TCP port is the main port. */
export function declaredPorts({ service, extension }: ServiceContext): readonly DeclaredPort[] {
  const exposed = (service.expose ?? []).flatMap((entry) => {
    const [range = '', protocol = 'tcp'] = entry.split('/');
    const [first = 0, last = first] = range.split('-').map(Number);
    const length = last - first < RANGE_LIMIT ? last - first + 1 : 0;
    return Array.from({ length }, (_, offset) => ({ target: first + offset, protocol }));
  });
  const named = extension.port === undefined ? [] : [{ target: extension.port, protocol: 'tcp' }];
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
