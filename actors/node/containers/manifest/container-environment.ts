// Builds a container's environment variables, and expands them in its command. Pure.
//
//   HOSTNAME, SKEIN_*  <  envFrom  <  env        later ones override earlier ones, and may refer to them
//   variables of the API and of Services         only if no other variable has the name

import type { Container, EnvFromSource, EnvVar } from 'kubernetes-types/core/v1.d.ts';
import { closed, isClosed } from '../../../objects/store/sealing/closed-secret.ts';
import { failed, failedWith, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { addressesOf, type PodSandbox, type ServedPort } from '../driver/container-driver.ts';
import { TOKEN_DIRECTORY } from '../../../objects/pod-admission/service-account.ts';
import { noSuchField, podField } from './pod-fields.ts';
import { hostnameOf } from './pod-hostname.ts';
import { resourceField } from './resource-fields.ts';
import { serviceVariables } from './service-variables.ts';
import { ENVIRONMENT_LIMIT, expandVariables } from './variable-expansion.ts';

/** A pod's node, and the objects from which the pod's environment variables are read. */
export interface PodContext {
  readonly nodeName: string;
  readonly hostIP: string;
  /** The name that `hostname` prints in the container, if an engine sets it. */
  readonly hostname?: string | undefined;
  /** HOST:PORT of the API of the node's peer. */
  readonly api?: string | undefined;
  readonly sandbox: Pick<PodSandbox, 'address' | 'otherAddress' | 'ports'>;
  readonly objects: Pick<ObjectView, 'get' | 'list'>;
}

/** Fields with the same names as in ContainerConfig. */
export interface ContainerCommand {
  readonly command: readonly string[];
  readonly args?: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
}

/** Errors: not-found, invalid; their message is shown with the reason CreateContainerConfigError. */
export function containerCommand(
  pod: Stored<'Pod'>,
  container: Container,
  context: PodContext,
): Result<ContainerCommand> {
  const variables = containerVariables(pod, container, context);
  if (!variables.ok) return variables;
  const { command = [], args } = container;
  const argv: string[] = [];
  let left = ENVIRONMENT_LIMIT - sizeOf(variables.value);
  for (const arg of [...command, ...(args ?? [])]) {
    const expanded = expandVariables(arg, variables.value, left);
    if (expanded === undefined) return tooLarge();
    argv.push(expanded);
    left -= expanded.length;
  }
  return ok({
    command: argv.slice(0, command.length),
    ...(args === undefined ? {} : { args: argv.slice(command.length) }),
    environment: variables.value,
  });
}

const sizeOf = (settings: Settings): number =>
  Object.entries(settings).reduce((sum, [name, value]) => sum + name.length + value.length, 0);

function tooLarge(): Result<never> {
  const sentence = `the environment variables and the command exceed ${ENVIRONMENT_LIMIT / 2 ** 20} MiB: mount large values as files`;
  return failed(new SkeinError('invalid', sentence));
}

/**
 * The variables by which a container finds the API. Client libraries need them together with the account's token, so
 * pods without a token do not get them.
 */
function apiVariables(
  { volumeMounts = [] }: Container,
  address: string | undefined,
): Readonly<Record<string, string>> {
  const hasToken = volumeMounts.some(({ mountPath }) => mountPath === TOKEN_DIRECTORY);
  const [, host, port] = /^(.*):(\d+)$/.exec(address ?? '') ?? [];
  if (!hasToken || host === undefined || port === undefined) return {};
  return {
    KUBERNETES_SERVICE_HOST: host.replace(/^\[|\]$/g, ''),
    KUBERNETES_SERVICE_PORT: port,
    KUBERNETES_SERVICE_PORT_HTTPS: port,
  };
}

/** Errors: those of containerCommand. */
export function containerVariables(
  pod: Stored<'Pod'>,
  container: Container,
  context: PodContext,
): Result<Readonly<Record<string, string>>> {
  // The address of the API's Service works only on some machines, so the node's own values replace it.
  const all: Record<string, string> = {
    ...serviceVariables(pod, context.objects),
    ...apiVariables(container, context.api),
    HOSTNAME: context.hostname ?? hostnameOf(pod),
    SKEIN_POD_IP: context.sandbox.address,
    ...portVariables(context.sandbox.ports),
  };
  let left = ENVIRONMENT_LIMIT;
  for (const source of container.envFrom ?? []) {
    const found = allOf(source, pod, context);
    if (!found.ok) return found;
    left -= sizeOf(found.value);
    if (left < 0) return tooLarge();
    Object.assign(all, found.value);
  }
  for (const variable of container.env ?? []) {
    const value = valueOf(variable, pod, container, context, all);
    if (!value.ok) return value;
    left -= value.value?.length ?? 0;
    if (left < 0) return tooLarge();
    if (value.value !== undefined) all[variable.name] = value.value;
  }
  return ok(all);
}

/** The port to bind at SKEIN_POD_IP: `SKEIN_PORT_HTTP` for a port named `http`. Ports without a name use their number. */
function portVariables(ports: readonly ServedPort[]): Record<string, string> {
  return Object.fromEntries(
    ports.map(({ name, containerPort, servedPort }) => {
      const label = name === '' ? String(containerPort) : name.toUpperCase().replaceAll('-', '_');
      return [`SKEIN_PORT_${label}`, String(servedPort)];
    }),
  );
}

type Settings = Readonly<Record<string, string>>;

/** The data of a ConfigMap or Secret in the pod's namespace, as it is stored; undefined when it does not exist. */
function settingsIn(
  kind: 'ConfigMap' | 'Secret',
  name: string,
  pod: Stored<'Pod'>,
  { objects }: PodContext,
): Settings | 'closed' | undefined {
  const found = objects.get(kind, pod.metadata.namespace, name);
  if (found !== undefined && isClosed(found)) return 'closed';
  return found && (found.data ?? {});
}

const decoded = (kind: 'ConfigMap' | 'Secret', value: string): string =>
  kind === 'Secret' ? Buffer.from(value, 'base64').toString() : value;

const notFound = (message: string): Result<never> => failedWith('not-found', message);

/** Printable and without `=`; other names cannot be used and are skipped. */
const isVariableName = (name: string): boolean => /^[ -<>-~]+$/.test(name);

function allOf(source: EnvFromSource, pod: Stored<'Pod'>, context: PodContext): Result<Settings> {
  const { configMapRef, secretRef, prefix = '' } = source;
  const kind = configMapRef === undefined ? 'Secret' : 'ConfigMap';
  const { name = '', optional } = configMapRef ?? secretRef ?? {};
  const found = settingsIn(kind, name, pod, context);
  if (found === 'closed') return failed(closed());
  if (found === undefined) {
    return optional === true ? ok({}) : notFound(`${kind.toLowerCase()} "${name}" not found`);
  }
  const entries = Object.entries(found);
  if (entries.length * prefix.length > ENVIRONMENT_LIMIT) return tooLarge();
  const named = entries.map(([key, value]) => [`${prefix}${key}`, decoded(kind, value)] as const);
  return ok(Object.fromEntries(named.filter(([name]) => isVariableName(name))));
}

/** Undefined when the source is optional and missing. */
function valueOf(
  { name, value = '', valueFrom }: EnvVar,
  pod: Stored<'Pod'>,
  container: Container,
  context: PodContext,
  known: Settings,
): Result<string | undefined> {
  if (valueFrom === undefined || value !== '') {
    const expanded = expandVariables(value, known);
    return expanded === undefined ? tooLarge() : ok(expanded);
  }
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef } = valueFrom;
  if (fieldRef !== undefined) return fieldValue(pod, context, fieldRef.fieldPath);
  if (resourceFieldRef !== undefined) {
    const allocatable =
      context.objects.get('Node', '', context.nodeName)?.status?.allocatable ?? {};
    return resourceField(pod, resourceFieldRef, container, allocatable);
  }
  if (configMapKeyRef !== undefined) return keyValue('ConfigMap', configMapKeyRef, pod, context);
  if (secretKeyRef !== undefined) return keyValue('Secret', secretKeyRef, pod, context);
  const [source = 'nothing'] = Object.keys(valueFrom);
  const sentence = `variable ${name} uses the source ${source}, which this peer does not support`;
  return failed(new SkeinError('unsupported', sentence));
}

function keyValue(
  kind: 'ConfigMap' | 'Secret',
  ref: { readonly name?: string; readonly key: string; readonly optional?: boolean },
  pod: Stored<'Pod'>,
  context: PodContext,
): Result<string | undefined> {
  const { name = '', key, optional } = ref;
  const found = settingsIn(kind, name, pod, context);
  if (found === 'closed') return failed(closed());
  if (found !== undefined && Object.hasOwn(found, key)) return ok(decoded(kind, found[key]!));
  if (optional === true) return ok(undefined);
  if (found === undefined) return notFound(`${kind.toLowerCase()} "${name}" not found`);
  return notFound(`couldn't find key ${key} in ${kind} ${pod.metadata.namespace}/${name}`);
}

/** The fields that the downward API offers for variables. */
function fieldValue(pod: Stored<'Pod'>, context: PodContext, path: string): Result<string> {
  switch (path) {
    case 'spec.nodeName':
      return ok(context.nodeName);
    case 'spec.serviceAccountName':
      return ok(pod.spec?.serviceAccountName ?? '');
    case 'status.podIP':
      return ok(context.sandbox.address);
    case 'status.podIPs':
      return ok(addressesOf(context.sandbox).join(','));
    case 'status.hostIP':
    case 'status.hostIPs':
      return ok(context.hostIP);
    default: {
      const value = podField(pod, path);
      return value === undefined ? noSuchField(path, 'a variable') : ok(value);
    }
  }
}
