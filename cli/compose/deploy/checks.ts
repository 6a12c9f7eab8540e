// What a deployment checks before its first change: that it replaces no other application, and that its hosts are free.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import { visible } from '../../output/table.ts';
import { confirm } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';
import type { Application } from '../translate/context.ts';
import { objectName, PROJECT_LABEL } from '../translate/names.ts';
import { restrictionsOf, urlsOfIngress } from '../translate/ingresses.ts';
import { idOf } from '../translate/translate.ts';
import { addedServices, removedServices, type Plan, serviceNameOf } from './plan.ts';
import { lastAppliedOf } from './project-objects.ts';
import type { ComposeProject } from '../project.ts';
import type { ProjectLock } from './project-lock.ts';
import type { ClusterRoutes } from './cluster-routes.ts';
import { warningLine } from '../../shell/warnings.ts';

export interface Folders {
  /** The project directory of the last deployment, if it is known. */
  readonly origin: string | undefined;
  readonly directory: string;
}

/**
 * Asks before services are removed. Without a terminal, refuses only if the files are evidently those of another
 * application: they come from another folder, and replace services with others.
 */
export async function confirmRemoval(
  plan: Plan,
  app: Application,
  { origin, directory }: Folders,
  terminal: Terminal,
): Promise<void> {
  const removed = removedServices(plan, app).join(', ');
  if (removed === '') return;
  const isElsewhere = origin !== undefined && origin !== directory;
  const history = isElsewhere
    ? `Project ${app.project} was last deployed from ${visible(origin)}. `
    : '';
  if (terminal.isInteractive)
    return confirm(terminal, `${history}Remove ${removed}? Type yes to continue: `);
  if (isElsewhere && addedServices(plan, app).length > 0) {
    throw refused(
      `${history}These files would remove ${removed}, so nothing was changed. To deploy another application, name it with -p. To replace that one, add --remove-orphans.`,
    );
  }
}

/** Before a whole project is stopped: two applications may have the same project name, such as `docker`. */
export async function confirmProject(
  { objects, origin }: ProjectLock,
  terminal: Terminal,
  { model, inactiveServices, directory }: ComposeProject,
): Promise<void> {
  const { project } = objects;
  const own = [...Object.keys(model.services), ...inactiveServices].map(objectName);
  const running = (await objects.list('Deployment')).map(serviceNameOf);
  // Files that only lack a service may be a later version of the same project.
  const others = own.every((name) => running.includes(name))
    ? []
    : running.filter((name) => !own.includes(name));
  if (origin === undefined || origin === directory || others.length === 0) return;
  const facts = `Project ${project} was deployed from ${visible(origin)}, and has services that these files lack: ${others.join(', ')}.`;
  if (terminal.isInteractive) return confirm(terminal, `${facts} Type yes to continue: `);
  throw refused(`${facts} Nothing was changed. If you mean that project, add -p ${project}.`);
}

/** Warns of each URL whose password or allow list the file has dropped. Throws if a URL would lose them in any other way. */
export function checkRestrictions(
  { live }: Plan,
  { services, inactiveServices, namespace }: Application,
  terminal: Terminal,
  isRollback = false,
): void {
  const withoutScheme = (url: string): string => url.replace(/^\w+:/, '');
  const wanted = services
    .flatMap(({ routes }) => routes.filter(({ kind }) => kind === 'Ingress'))
    .flatMap((ingress) =>
      urlsOfIngress(ingress).map((url) => ({
        ingress,
        start: `${withoutScheme(url)}/`.replace(/\/\/$/, '/'),
      })),
    )
    .toSorted((a, b) => b.start.length - a.start.length);
  for (const old of live.values()) {
    if (old.kind !== 'Ingress' || inactiveServices.includes(serviceNameOf(old))) continue;
    const applied = restrictionsOf(lastAppliedOf(old) ?? old);
    for (const url of urlsOfIngress(old)) {
      const next = wanted.find(({ start }) => `${withoutScheme(url)}/`.startsWith(start))?.ingress;
      if (next === undefined || restrictionsOf(next).length > 0) continue;
      if (applied.length > 0 && isRollback)
        throw refused(
          `${url} was open to everyone in that version, and would lose its protection (${applied.join(', ')}). Nothing was changed. Deploy the files of that version, with the protection.`,
        );
      if (applied.length > 0)
        terminal.err(
          warningLine(
            'url-opened',
            `${url} becomes open to everyone (before: ${applied.join(', ')}).`,
          ),
        );
      else if (idOf(next) !== idOf(old) && restrictionsOf(old).length > 0)
        throw refused(
          `${url} would lose the protection that was added to the Ingress ${namespace}/${old.metadata.name}. Nothing was changed. Set x-skein.password or x-skein.allow for it, or first remove those annotations.`,
        );
    }
  }
}

const pathsOf = ({ spec }: Ingress): readonly string[] =>
  (spec?.rules ?? []).flatMap(({ host, http }) =>
    host === undefined ? [] : (http?.paths ?? []).map(({ path = '/' }) => `${host}${path}`),
  );

/** The first Ingress of a host and path keeps it. */
export function checkHosts({ ingresses = [] }: ClusterRoutes, app: Application): void {
  const wanted = app.services.flatMap(({ key, routes }) =>
    routes.flatMap((route) =>
      route.kind === 'Ingress' ? pathsOf(route as Ingress).map((path) => ({ key, path })) : [],
    ),
  );
  const isOwn = ({ metadata }: Ingress): boolean =>
    metadata?.namespace === app.namespace &&
    metadata.labels?.[PROJECT_LABEL] === objectName(app.project);
  const served = ingresses.filter(({ spec }) => (spec?.ingressClassName ?? 'skein') === 'skein');
  for (const { key, path } of wanted) {
    const users = served.filter((ingress) => pathsOf(ingress).includes(path));
    // If this project names the path already, only the proxy knows who was first.
    const [first] = users;
    if (first === undefined || users.some(isOwn)) continue;
    const { namespace, name } = first.metadata!;
    throw refused(
      `${key} cannot have ${path}: the Ingress ${namespace}/${name} serves it. Nothing was changed. Give ${key} another x-skein.host, or remove that Ingress.`,
    );
  }
}
