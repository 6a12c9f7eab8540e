// Decides whether a Compose service is a one-shot task or a long-running service. Pure.
//
// `restart: "no"` is Compose's default and does not say that a service ends, so it makes a task only of a service that
// shows no sign of being a server. That is a guess, which `observations.ts` corrects.

import { startsDatabase } from '../../../actors/index.ts';
import type { ComposeService } from '../project.ts';
import type { ServiceContext } from './context.ts';
import { SERVICE_LABEL } from './names.ts';
import { keepsRunning } from './observations.ts';
import { hasCondition } from '../../client/common-fields.ts';

const declaresServer = ({ ports = [], expose = [], healthcheck }: ComposeService): boolean =>
  ports.length + expose.length > 0 || healthcheck !== undefined;

export const isServer = ({ service, extension, routes }: ServiceContext): boolean =>
  declaresServer(service) || extension.host !== undefined || routes.length > 0;

const neverRestarts = ({ restart, deploy }: ComposeService): boolean =>
  restart === 'no' || deploy?.restart_policy?.condition === 'none';

/** The conditions with which other services wait for this one. */
export const awaitedConditions = ({ key, project }: ServiceContext): readonly string[] =>
  Object.values(project.model.services).flatMap(
    ({ depends_on }) => depends_on?.[key]?.condition ?? [],
  );

function runsServerProgram({ key, service, images }: ServiceContext): boolean {
  const words = [...(service.entrypoint ?? []), ...(service.command ?? [])];
  if (startsDatabase(words)) return true;
  const { exposesPorts = false, volumes = [] } = images.get(key) ?? {};
  // The entrypoints of servers pass a command that begins with a flag to their own program.
  if (words.length > 0) return words[0]!.startsWith('-') && (exposesPorts || volumes.length > 0);
  return exposesPorts;
}

/** As a database does: it runs the own command of a published image, and writes to a volume. */
const looksLikeDatabase = ({ service }: ServiceContext): boolean =>
  (service.build ?? service.entrypoint ?? service.command ?? undefined) === undefined &&
  (service.volumes ?? []).some(({ read_only }) => read_only !== true);

/** A file that gives `restart: "no"` to all its services, servers included, marks no task with it. */
export function isProjectPolicy({ project }: ServiceContext): boolean {
  const services = Object.values(project.model.services);
  return services.every(neverRestarts) && services.some(declaresServer);
}

function hasCompletedBefore({ deployed = [], name }: ServiceContext): boolean {
  return deployed.some(
    (object) =>
      object.kind === 'Job' &&
      object.metadata.labels?.[SERVICE_LABEL] === name &&
      hasCondition(object, 'Complete'),
  );
}

/** A database that runs already does not become a task because its command has changed. */
const isDeployedAsServer = ({ deployed = [], name, service }: ServiceContext): boolean =>
  (service.volumes ?? []).some(({ read_only }) => read_only !== true) &&
  deployed.some(
    ({ kind, metadata }) => kind === 'Deployment' && metadata.labels?.[SERVICE_LABEL] === name,
  );

/** Whether the file says that the service runs to completion; undefined if it does not say. */
function statedAsTask(context: ServiceContext): boolean | undefined {
  const { service, extension } = context;
  if (service.triggers !== undefined) return true;
  const isAwaited = awaitedConditions(context).includes('service_completed_successfully');
  return extension.job ?? (isAwaited || service.deploy?.mode === 'replicated-job' || undefined);
}

/** Whether nothing but `restart` suggests that this task ends. */
export const isGuessedTask = (context: ServiceContext): boolean =>
  statedAsTask(context) === undefined && !hasCompletedBefore(context) && isOneShot(context);

/** Whether the service runs to completion. */
export function isOneShot(context: ServiceContext): boolean {
  const { service } = context;
  const conditions = awaitedConditions(context);
  const stated = statedAsTask(context);
  if (stated !== undefined) return stated;
  if (!neverRestarts(service) || isServer(context)) return false;
  if (conditions.includes('service_healthy') || runsServerProgram(context)) return false;
  if (isDeployedAsServer(context) || keepsRunning(context)) return false;
  return hasCompletedBefore(context) || !(looksLikeDatabase(context) || isProjectPolicy(context));
}
