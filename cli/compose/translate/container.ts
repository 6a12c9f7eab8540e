// Translates the process of a Compose service: its command, environment, resources and privileges.

import type {
  Container,
  LifecycleHandler,
  ResourceRequirements,
  SecurityContext,
} from 'kubernetes-types/core/v1.d.ts';
import { uploadName } from './deployed.ts';
import type { ComposeHook, KeyPath } from '../project.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { compact, metadataOf } from './names.ts';
import { declaredPorts } from './ports.ts';
import { accountKey, numericId, type AccountFile } from './service-image.ts';
import { gpuLimits } from './gpus.ts';
import { shellWord } from '../../../actors/index.ts';

/** Kubernetes would expand `$(NAME)` and `$$`. */
export const literal = (text: string): string =>
  /\$[$(]/.test(text) ? text.replaceAll('$', '$$$$') : text;

/** A number of bytes as a Kubernetes quantity. Zero and -1 mean that there is no limit. */
export function quantityOf(bytes: string | undefined): string | undefined {
  const count = Number(bytes);
  if (!(count > 0)) return undefined;
  const power = [3, 2, 1].find((one) => count % 1_024 ** one === 0) ?? 0;
  return `${count / 1_024 ** power}${['', 'Ki', 'Mi', 'Gi'][power]}`;
}

function resourcesOf(context: ServiceContext): ResourceRequirements {
  const { service } = context;
  const { limits, reservations } = service.deploy?.resources ?? {};
  const cores = (count: number | undefined): string | undefined =>
    count ? `${Math.ceil(Number((count * 1_000).toFixed(3)))}m` : undefined;
  const cpu = cores(limits?.cpus ?? service.cpus);
  const memory = quantityOf(limits?.memory ?? service.mem_limit);
  return compact<ResourceRequirements>({
    limits: compact<Record<string, string>>({ cpu, memory, ...gpuLimits(context) }),
    // Kubernetes would reserve the whole limit, which Compose does not.
    requests: compact<Record<string, string>>({
      cpu: cores(reservations?.cpus) ?? (cpu && '0'),
      memory: quantityOf(reservations?.memory ?? service.mem_reservation) ?? (memory && '0'),
    }),
  });
}

/** The ID of a user or a group. Reports a name that the image does not have, or whose image is not known yet. */
export function accountId(
  { images, key, warn, error }: ServiceContext,
  file: AccountFile,
  name: string,
  at: KeyPath,
): number | undefined {
  const image = images.get(key);
  const id = numericId(name) ?? image?.ids?.[accountKey(file, name)];
  if (id !== undefined || name === '') return id;
  const shown = JSON.stringify(name);
  if (image === undefined)
    warn(
      'dry-run',
      at,
      `names ${shown}, whose ID a dry run cannot look up in the image: the manifests lack it`,
    );
  else if (image.isUnexamined)
    error(at, `names ${shown}, but the cluster could not examine the image: give the numeric ID`);
  else
    error(
      at,
      `names ${shown}, which was not found in the image's /etc/${file}: give the numeric ID`,
    );
  return undefined;
}

function userOf(context: ServiceContext): SecurityContext {
  const [user = '', group = ''] = context.service.user?.split(':') ?? [];
  return compact<SecurityContext>({
    runAsUser: accountId(context, 'passwd', user, ['user']),
    runAsGroup: accountId(context, 'group', group, ['user']),
  });
}

const SECURITY_OPTIONS: Readonly<Record<string, SecurityContext>> = {
  'no-new-privileges': { allowPrivilegeEscalation: false },
  'no-new-privileges:true': { allowPrivilegeEscalation: false },
  'no-new-privileges:false': {},
  'seccomp:unconfined': { seccompProfile: { type: 'Unconfined' } },
  'apparmor:unconfined': { appArmorProfile: { type: 'Unconfined' } },
  'label:disable': {},
};

function securityOf(context: ServiceContext): SecurityContext {
  const { privileged, read_only, cap_add = [], cap_drop = [], security_opt = [] } = context.service;
  const options = security_opt.map((option, index) => {
    const key = option.replace('=', ':');
    if (Object.hasOwn(SECURITY_OPTIONS, key)) return SECURITY_OPTIONS[key]!;
    const known = 'use no-new-privileges, seccomp:unconfined or apparmor:unconfined';
    context.error(['security_opt', index], `${JSON.stringify(option)} is not supported: ${known}`);
    return {};
  });
  const capabilities = (names: readonly string[]): string[] =>
    names.map((name) => name.toUpperCase().replace(/^CAP_/, ''));
  return compact<SecurityContext>({
    ...userOf(context),
    privileged: privileged || undefined,
    readOnlyRootFilesystem: read_only || undefined,
    capabilities: compact({ add: capabilities(cap_add), drop: capabilities(cap_drop) }),
    // Docker applies its seccomp profile by default, and Kubernetes none.
    seccompProfile: privileged === true ? undefined : { type: 'RuntimeDefault' },
    ...(Object.assign({}, ...options) as SecurityContext),
  });
}

/** A container has one hook of each kind, so several run through a shell. */
function hookOf(hooks: readonly ComposeHook[] = []): LifecycleHandler | undefined {
  if (hooks.length <= 1) return hooks[0] && { exec: { command: [...hooks[0].command] } };
  const script = hooks.map(({ command }) => command.map(shellWord).join(' ')).join(' && ');
  return { exec: { command: ['/bin/sh', '-c', script] } };
}

/** The deployment applies `pull_policy` when it resolves an image. Only for an unresolved one is that left to machines. */
function pullPolicyOf({ service, images, key }: ServiceContext): string {
  const { pull_policy: policy = 'missing', build } = service;
  const image = images.get(key);
  // A machine would otherwise go on running what was loaded under this name before.
  if (image?.loadedDigest !== undefined) return 'Always';
  if (build !== undefined || image?.name.includes('@') === true) return 'IfNotPresent';
  if (policy === 'never') return 'Never';
  return ['missing', 'if_not_present', 'build'].includes(policy) ? 'IfNotPresent' : 'Always';
}

/** The environment often has passwords, so it is a Secret. Its name changes with its content, which starts a rollout. */
function environmentOf(context: ServiceContext): Pick<Container, 'env' | 'envFrom'> & {
  readonly objects: readonly KubeObject[];
} {
  const variables = Object.entries(context.service.environment ?? {}).filter(
    (entry): entry is [string, string] => entry[1] !== null,
  );
  const isKey = ([name]: [string, string]): boolean => /^[\w][-\w.]{0,252}$/.test(name);
  const env = variables
    .filter((variable) => !isKey(variable))
    .map(([name, value]) => ({ name, value: literal(value) }));
  const stored = variables.filter(isKey).toSorted(([a], [b]) => (a < b ? -1 : 1));
  if (stored.length === 0) return { env, objects: [] };
  const name = uploadName(context, { kind: 'Secret', purpose: 'env', content: stored });
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: metadataOf(context, name),
    stringData: Object.fromEntries(stored),
  };
  return { env, envFrom: [{ secretRef: { name } }], objects: [secret] };
}

/** The container without its mounts and probes, and the objects that it refers to. */
export function containerOf(context: ServiceContext): {
  readonly container: Container;
  readonly objects: readonly KubeObject[];
} {
  const { service, name, key, images, project } = context;
  const { objects, ...environment } = environmentOf(context);
  const [entrypoint, command] = [service.entrypoint, service.command].map((words) =>
    words?.map(literal),
  );
  // An empty entrypoint clears that of the image.
  const isCleared = entrypoint?.every((word) => word === '') === true;
  if (isCleared && !command?.length) context.error(['entrypoint'], 'is empty: add a `command`');
  const container = compact<Container>({
    name,
    image: images.get(key)?.name ?? service.image ?? `${project.model.name}-${name}`,
    imagePullPolicy: pullPolicyOf(context),
    command: isCleared ? command : entrypoint,
    args: isCleared ? undefined : command,
    workingDir: service.working_dir,
    ...environment,
    ports: declaredPorts(context).map(({ port, ...rest }) => ({ containerPort: port, ...rest })),
    resources: resourcesOf(context),
    securityContext: securityOf(context),
    lifecycle: compact({
      postStart: hookOf(service.post_start),
      preStop: hookOf(service.pre_stop),
    }),
    stdin: service.stdin_open || undefined,
    tty: service.tty || undefined,
  });
  return { container, objects };
}
