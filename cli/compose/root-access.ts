// Lets `compose exec -u` change the user in a container that does not run as root.
//
// Kubernetes' exec always has the container's user. So an ephemeral container runs as root beside it, and the command
// enters the service's files from there. It stays for later commands, and ends with the pod.

import { PassThrough } from 'node:stream';
import type { EphemeralContainer, Pod } from 'kubernetes-types/core/v1.d.ts';
import { runExec } from '../client/streams/exec-socket.ts';
import { pathTo } from '../client/streams/joined-terminal.ts';
import { waitFor, withDeadline } from '../client/waiting.ts';
import { asFailure, isForbidden, refused } from '../shell/failure.ts';
import type { ProjectContext } from './deploy/project-objects.ts';
import { CANNOT_CHANGE_USER, wrappedCommand } from './exec-wrapper.ts';
import { compact } from './translate/names.ts';

const PREFIX = 'as-root-';
const START_TIMEOUT_MS = 60_000;

/** Process 1 is the sandbox's if the pod shares its processes. */
const ENTER = `for process in /proc/[0-9]*; do
  [ "$process" != "$1" ] && [ -x "$process/root/bin/sh" ] && ! [ "$process/root" -ef / ] || continue
  shift; exec chroot "$process/root" /bin/sh -c 'cd -- "$1"; shift; exec "$@"' sh "$PWD" "$@"
done
echo "skein: the service's process is not visible" >&2; exit 126`;

export interface ExecTarget {
  readonly container: string;
  /** The words before the command. */
  readonly prefix: readonly string[];
}

/** Whether the container's own user can become this one. Also true if that one does not exist, which the command reports. */
async function mayBecome(
  { objects, terminal }: ProjectContext,
  pod: Pod,
  user: string,
): Promise<boolean> {
  const { client, namespace } = objects;
  const argv = wrappedCommand(['/bin/sh', '-c', ':'], {
    user,
    workingDir: undefined,
    environment: [],
    isDetached: false,
  });
  const path = client.api.pods(namespace).path(pod.metadata!.name, { subresource: 'exec' });
  const err = new PassThrough().resume();
  const wants = { container: pod.spec!.containers[0]!.name, stdin: false, tty: false };
  const exitCode = await runExec(client, pathTo(path, argv, wants), {
    input: undefined,
    out: err,
    err,
    interrupted: terminal.interrupted,
  });
  return exitCode !== CANNOT_CHANGE_USER;
}

const runningHelper = ({ status }: Pod): string | undefined =>
  status?.ephemeralContainerStatuses?.find(
    ({ name, state }) => name.startsWith(PREFIX) && state?.running,
  )?.name;

async function startHelper(
  { objects, terminal }: ProjectContext,
  pod: Pod,
  user: string,
): Promise<string> {
  const { client, namespace } = objects;
  const { containers, ephemeralContainers = [] } = pod.spec!;
  const {
    name: targetContainerName,
    image,
    imagePullPolicy,
    env,
    envFrom,
    workingDir,
  } = containers[0]!;
  const name = `${PREFIX}${ephemeralContainers.length + 1}`;
  const securityContext = { runAsUser: 0, runAsGroup: 0, capabilities: { add: ['SYS_PTRACE'] } };
  const idle = { command: ['/bin/sh', '-c', 'read -r _'], stdin: true };
  const helper = compact<EphemeralContainer>({
    name,
    targetContainerName,
    image,
    imagePullPolicy,
    env,
    envFrom,
    workingDir,
    securityContext,
    ...idle,
  });
  const path = client.api
    .pods(namespace)
    .path(pod.metadata!.name, { subresource: 'ephemeralcontainers' });
  const body = {
    ...pod,
    spec: { ...pod.spec, ephemeralContainers: [...ephemeralContainers, helper] },
  };
  const remedy = `For a new container, use \`skein compose run -u ${user}\`.`;
  await client.json({ method: 'PUT', path, body }).catch((error: unknown) => {
    if (!isForbidden(error)) throw error;
    // A second line has advice for kubectl.
    const [why] = asFailure(error).message.split('\n');
    throw refused(
      `The container does not run as root, and you may not add one that does: ${why}\n${remedy}`,
    );
  });
  const stateOf = (found: Pod | undefined): object | undefined => {
    const state = found?.status?.ephemeralContainerStatuses?.find(
      (one) => one.name === name,
    )?.state;
    return found === undefined ? {} : (state?.running ?? state?.terminated);
  };
  const started = await withDeadline(client, terminal.interrupted, START_TIMEOUT_MS, (signal) =>
    waitFor(client, signal, () => objects.get<Pod>('Pod', pod.metadata!.name!), {
      until: (found) => stateOf(found) !== undefined,
    }),
  );
  if (started === undefined || runningHelper(started) === undefined)
    throw refused(`No container started as root beside the service. ${remedy}`);
  return name;
}

/** Where a command must start so that it can become this user. */
export async function execTargetFor(
  context: ProjectContext,
  pod: Pod,
  user: string | undefined,
): Promise<ExecTarget> {
  const { containers, shareProcessNamespace, hostPID } = pod.spec!;
  // Among a machine's processes, the service's cannot be told from those of other pods.
  if (user === undefined || hostPID === true || (await mayBecome(context, pod, user)))
    return { container: containers[0]!.name, prefix: [] };
  const container = runningHelper(pod) ?? (await startHelper(context, pod, user));
  return {
    container,
    prefix: ['/bin/sh', '-c', ENTER, 'sh', shareProcessNamespace === true ? '/proc/1' : ''],
  };
}
