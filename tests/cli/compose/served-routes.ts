// What the ingress would do with a request for a translated project, by the rules of ingress-nginx.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { Application } from '../../../cli/compose/translate/context.ts';

interface Candidate {
  readonly rank: number;
  readonly text: string;
}

const WORDS: Readonly<Record<string, (value: string) => string>> = {
  'auth-type': () => 'password',
  'allowlist-source-range': (value) => `from ${value}`,
  'permanent-redirect': (value) => `301 ${value}`,
  'temporal-redirect': (value) => `302 ${value}`,
  'rewrite-target': (value) => `rewrite ${value}`,
  'proxy-read-timeout': (value) => `timeout ${value}`,
  'proxy-body-size': (value) => `body ${value}`,
  'limit-rpm': (value) => `rpm ${value}`,
  affinity: () => 'sticky',
  'backend-protocol': (value) => value,
};

/** Such as `https web:80 password`, `refused` or `not found`. `url` has no scheme. */
export function answerTo({ services }: Application, url: string): string {
  const { hostname, pathname } = new URL(`http://${url}`);
  const candidates = services.flatMap(({ key, routes, prerequisites }) =>
    (routes.filter(({ kind }) => kind === 'Ingress') as readonly Ingress[]).flatMap(
      ({ metadata, spec }) => {
        const annotation = (name: string): string | undefined =>
          metadata?.annotations?.[`nginx.ingress.kubernetes.io/${name}`];
        const paths = spec!
          .rules!.filter(({ host }) => host === hostname)
          .flatMap(({ http }) => http!.paths);
        return paths.flatMap(({ path = '/', pathType, backend }): readonly Candidate[] => {
          const matches = {
            Exact: () => pathname === path,
            Prefix: () => `${pathname}/`.startsWith(path.replace(/\/?$/, '/')),
            ImplementationSpecific: () => new RegExp(`^${path}`, 'i').test(pathname),
          }[pathType]!();
          if (!matches) return [];
          const ports = prerequisites.find(({ kind }) => kind === 'Service')?.spec?.['ports'] as
            | readonly { name: string; port: number }[]
            | undefined;
          const port = ports?.find(({ name }) => name === backend.service!.port!.name)?.port;
          const notes = Object.entries(WORDS).flatMap(([name, word]) =>
            annotation(name) === undefined ? [] : word(annotation(name)!),
          );
          const served = [spec!.tls ? 'https' : 'http', `${key}:${port}`, ...notes].join(' ');
          return [
            {
              rank: pathType === 'Exact' ? 1e9 : path.length,
              text: annotation('denylist-source-range') ? 'refused' : served,
            },
          ];
        });
      },
    ),
  );
  return candidates.toSorted((a, b) => b.rank - a.rank)[0]?.text ?? 'not found';
}
