// Decides whether a Compose service is a one-shot task or a long-running service. Pure.
//
// `restart: "no"` is Compose's default and does not say that a service ends, so it makes a task only of a service that
// shows no sign of being a server.

import type { ComposeService } from '../project.ts';
import type { ServiceContext } from './context.ts';
import { SERVICE_LABEL } from './names.ts';
import { hasCondition } from '../../client/common-fields.ts';

/** A command that starts a well-known database or broker, directly or as the last step of a script. */
const DATABASE_COMMAND =
  /(^|\bexec |\bsh -\w*c |entrypoint\S* |(&&|;|\n)\s*)(\S*\/)?(postgres|mysqld|mariadbd|mongod|memcached|etcd|influxd|minio server|(redis|valkey|keydb|rabbitmq|nats|clickhouse)-server)( [^;&\n]*)?\s*$/;

const declaresServer = ({ ports = [], expose = [], healthcheck }: ComposeService): boolean =>
  ports.length + expose.length > 0 || healthcheck !== undefined;

export const isServer = ({ service, extension }: ServiceContext): boolean =>
  declaresServer(service) || extension.host !== undefined;

const neverRestarts = ({ restart, deploy }: ComposeService): boolean =>
  restart === 'no' || deploy?.restart_policy?.condition === 'none';

/** The conditions with which other services wait for this one. */
const awaitedConditions = ({ key, project }: ServiceContext): readonly string[] =>
  Object.values(project.model.services).flatMap(
    ({ depends_on }) => depends_on?.[key]?.condition ?? [],
  );

function runsServerProgram({ key, service, images }: ServiceContext): boolean {
  const words = [...(service.entrypoint ?? []), ...(service.command ?? [])];
  if (DATABASE_COMMAND.test(words.join(' '))) return true;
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
function isProjectPolicy({ project }: ServiceContext): boolean {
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

/** Whether the service runs to completion. */
export function isOneShot(context: ServiceContext): boolean {
  const { service, extension } = context;
  const conditions = awaitedConditions(context);
  if (extension.job !== undefined) return extension.job;
  if (conditions.includes('service_completed_successfully')) return true;
  if (service.deploy?.mode === 'replicated-job') return true;
  if (!neverRestarts(service) || isServer(context)) return false;
  if (conditions.includes('service_healthy') || runsServerProgram(context)) return false;
  if (isDeployedAsServer(context)) return false;
  return hasCompletedBefore(context) || !(looksLikeDatabase(context) || isProjectPolicy(context));
}
