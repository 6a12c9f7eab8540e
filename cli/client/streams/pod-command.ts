// Runs the command of a short-lived pod with its three streams intact, as `docker run` does.
//
//   create the pod with an idle process --> attach to that process --> exec the command --> delete the pod
//
// Attaching to the command itself would miss its first output, and a log changes line endings and merges the streams.
// The idle process reads its input, so the pod ends when the client dies and its attachment closes.

import { fstatSync } from 'node:fs';
import { PassThrough } from 'node:stream';
import type { Container, Pod } from 'kubernetes-types/core/v1.d.ts';
import { BUILT_IN_IMAGE, type PodImageStatus } from '../../../actors/index.ts';
import { waitUntil } from '../watch.ts';
import { visible } from '../../output/table.ts';
import { asFailure, refused } from '../../shell/failure.ts';
import type { AttachedPod } from './attachment.ts';
import { runExec } from './exec-socket.ts';
import { joinTerminal, pathTo } from './joined-terminal.ts';
import type { Client } from '../client.ts';
import type { OperationContext } from '../session.ts';
import { repeatUntilAborted } from '../command-ports.ts';
import { warningLine } from '../../shell/warnings.ts';

const REMOVAL_TIMEOUT_MS = 60_000;
/** Kubernetes' exit code for a container that did not start. */
const START_ERROR = 128;
/**
 * For each line of input, the idle process kills the processes that have outlived the command, which would keep its
 * streams open. In a container's PID namespace, the command and the idle process have the parent 0.
 */
const IDLE_SCRIPT = `trap "exit 0" INT TERM QUIT
while read -r _; do
  read -r self _ _ parent _ </proc/self/stat && [ "$self $parent" = "$$ 0" ] || continue
  orphans=
  for path in /proc/[0-9]*; do
    pid=\${path#/proc/}
    [ $pid != 1 ] && [ $pid != $$ ] && read -r stat <$path/stat || continue
    set -- \${stat##*) }
    [ "$2" != 0 ] || continue 2
    orphans="$orphans $pid"
  done
  kill -KILL $orphans
done 2>/dev/null`;
const IDLE = ['-c', IDLE_SCRIPT.split('$').join('$$')];
const ORPHAN_CHECK_INTERVAL_MS = 1_000;
const BUILT_IN_PATH = '/.skein-built-in';
/** The loaders of glibc for amd64 and arm64, which run the built-in image's shell in an image that has none. */
const LOADERS = ['/lib64/ld-linux-x86-64.so.2', '/lib/ld-linux-aarch64.so.1'];
const LIBRARY_PATH = ['/lib', '/usr/lib']
  .flatMap((lib) => [lib, `${lib}64`, `${lib}/x86_64-linux-gnu`, `${lib}/aarch64-linux-gnu`])
  .map((directory) => BUILT_IN_PATH + directory)
  .join(':');
/** The entrypoint of s6-overlay, which refuses to run unless it has PID 1. */
const S6_INIT = '/init';

export interface PodCommand<Manifest extends object> extends Omit<
  AttachedPod,
  'name' | 'container'
> {
  /** Its first container has the command. */
  readonly pod: Manifest;
  readonly create: (pod: Manifest) => Promise<unknown>;
  readonly stdin: boolean;
  readonly tty: boolean;
  /** Work in the running container before and after the command. The command then cannot be the first process. */
  readonly around?: ((execute: () => Promise<number>) => Promise<number>) | undefined;
}

/** The pods to try in turn, until the idle process of one starts. */
function idlePodsOf(pod: Pod, builtInImage: string): readonly Pod[] {
  const { containers, volumes = [] } = pod.spec!;
  const [first, ...others] = containers;
  const withIdle = (changes: Partial<Container>, spec: object = {}): Pod => {
    const idle = { ...first!, args: IDLE, stdin: true, stdinOnce: true, tty: false, ...changes };
    const idling = { ...pod.spec, ...spec, restartPolicy: 'Never', containers: [idle, ...others] };
    return { ...pod, spec: idling };
  };
  const name = 'skein-built-in';
  const volume = { name, image: { reference: builtInImage, pullPolicy: 'IfNotPresent' } };
  const volumeMounts = [...(first!.volumeMounts ?? []), { name, mountPath: BUILT_IN_PATH }];
  // The engine unpacks an image, and so can mount it, only once it has run a container of it.
  const { resources, securityContext } = first!;
  const unpack = {
    name,
    image: builtInImage,
    command: ['sh', '-c', ':'],
    resources,
    securityContext,
  };
  const initContainers = [...(pod.spec!.initContainers ?? []), unpack];
  const shell = ['--library-path', LIBRARY_PATH, `${BUILT_IN_PATH}/bin/sh`];
  return [
    withIdle({ command: ['/bin/sh'] }),
    ...LOADERS.map((loader) =>
      withIdle(
        { command: [BUILT_IN_PATH + loader, ...shell], volumeMounts },
        { volumes: [...volumes, volume], initContainers },
      ),
    ),
  ];
}

/** Resolves with false if the idle process cannot start. */
async function awaitIdle(
  { client, terminal }: OperationContext,
  pod: AttachedPod,
): Promise<boolean> {
  let isRunning = false;
  const isDecided = (found: object | undefined): boolean => {
    if (found === undefined) throw refused(`pod/${pod.name} was deleted before its command began.`);
    const {
      phase,
      containerStatuses = [],
      initContainerStatuses = [],
    } = (found as Pod).status ?? {};
    const { running, terminated } =
      containerStatuses.find(({ name }) => name === pod.container)?.state ?? {};
    const isStuck = [...initContainerStatuses, ...containerStatuses].some(({ state }) =>
      ['CreateContainerError', 'ImageInspectError'].includes(state?.waiting?.reason ?? ''),
    );
    isRunning = running !== undefined;
    return isRunning || terminated !== undefined || phase === 'Failed' || isStuck;
  };
  const wait = { ...pod, timeoutMs: pod.startMs, interrupted: terminal.interrupted };
  await waitUntil(client, wait, isDecided, `pod/${pod.name} to run`);
  return isRunning;
}

/** The words that the container would run, by Kubernetes' rules. */
function argvOf(
  { command = [], args = [], env = [] }: Container,
  { Entrypoint, Cmd }: PodImageStatus['config'],
): readonly string[] {
  const expand = (word: string): string =>
    word.replaceAll(/\$\$|\$\(([^)]*)\)/g, (text, name: string | undefined) =>
      name === undefined ? '$' : (env.findLast((one) => one.name === name)?.value ?? text),
    );
  if (command.length > 0) return [...command, ...args].map(expand);
  return [...(Entrypoint ?? []), ...(args.length > 0 ? args.map(expand) : (Cmd ?? []))];
}

/** Undefined if the cluster does not tell the image's entrypoint. */
async function fetchArgv(
  client: Client,
  { namespace, name }: AttachedPod,
  container: Container,
): Promise<readonly string[] | undefined> {
  if ((container.command ?? []).length > 0) return argvOf(container, {});
  const pod = await client.api.pods(namespace).get(name);
  const own = pod.status?.containerStatuses?.find((one) => one.name === container.name);
  // Pods that run as processes have no images.
  if (!own?.imageID) return argvOf(container, {});
  try {
    const { status } = await client.api.podImages(namespace).get(name);
    return argvOf(container, status.config);
  } catch (error) {
    if ([400, 403, 404].includes(asFailure(error).status?.code ?? 0)) return undefined;
    throw error;
  }
}

async function execute(
  { client, terminal }: OperationContext,
  { namespace, name, container }: AttachedPod,
  argv: readonly string[],
  { stdin, tty, around }: Pick<PodCommand<object>, 'stdin' | 'tty' | 'around'>,
): Promise<number> {
  if (argv.length === 0) throw refused('Specify a command: the image has none.');
  const ended = new AbortController();
  const attach = client.api.pods(namespace).path(name, { subresource: 'attach' });
  const unread = new PassThrough().resume();
  const streams = { input: new PassThrough(), out: unread, err: unread, interrupted: ended.signal };
  // Without the attachment the command still runs, and a pod that ends early fails the command.
  runExec(client, pathTo(attach, [], { container, stdin: true, tty: false }), streams).catch(
    () => undefined,
  );
  void repeatUntilAborted(
    client.clock,
    ORPHAN_CHECK_INTERVAL_MS,
    ended.signal,
    () => void streams.input.write('\n'),
  );
  try {
    const path = client.api.pods(namespace).path(name, { subresource: 'exec' });
    const run = (): Promise<number> =>
      joinTerminal(client, terminal, path, argv, { container, stdin, tty });
    return await (around?.(run) ?? run());
  } catch (error) {
    const { message } = asFailure(error);
    if (!/\bexec: "/.test(message)) throw error;
    terminal.err(`skein: the command did not start: ${visible(message)}\n`);
    return START_ERROR;
  } finally {
    ended.abort();
  }
}

const isRegularFile = (stream: object): boolean =>
  'fd' in stream && typeof stream.fd === 'number' && fstatSync(stream.fd).isFile();

/**
 * Resolves with the command's exit code. Resolves with undefined, after a warning and with nothing run, if the command
 * can only be the container's first process. That is refused if a stream is redirected to or from a file.
 */
export async function runPodCommand<Manifest extends object>(
  context: OperationContext,
  request: PodCommand<Manifest>,
): Promise<number | undefined> {
  const { client, terminal } = context;
  const manifest: Pod = request.pod;
  const container = manifest.spec!.containers[0]!;
  const pod = { ...request, name: manifest.metadata!.name!, container: container.name };
  let obstacle: string | undefined;
  for (const idle of idlePodsOf(manifest, BUILT_IN_IMAGE)) {
    await request.create(idle as Manifest);
    try {
      if (await awaitIdle(context, pod)) {
        const argv = await fetchArgv(client, pod, container);
        if (argv !== undefined && argv[0] !== S6_INIT)
          return await execute(context, pod, argv, request);
        obstacle =
          argv === undefined
            ? "the cluster does not tell the image's entrypoint (see `skein upgrade`)"
            : `the entrypoint ${S6_INIT} needs PID 1`;
      }
    } finally {
      await client.api
        .pods(pod.namespace)
        .deleteIfPresent(pod.name)
        .catch(() =>
          terminal.err(warningLine('leftover-pod', `failed to delete the pod ${pod.name}.`)),
        );
    }
    const wait = { ...pod, timeoutMs: REMOVAL_TIMEOUT_MS, interrupted: terminal.interrupted };
    await waitUntil(client, wait, (found) => found === undefined, `pod/${pod.name} to be deleted`);
    if (obstacle !== undefined) break;
  }
  const problem = `${obstacle ?? 'no shell starts in the container'}, so the output may be incomplete or changed, and input needs -i`;
  const remedy = 'name the program itself, or use exec';
  if (request.around !== undefined || [terminal.input, terminal.outStream].some(isRegularFile))
    throw refused(`Nothing was run: ${problem}. To write or read a file, ${remedy}.`);
  terminal.err(warningLine('terminal-output', `${problem}. Do not use it for a dump: ${remedy}.`));
  return undefined;
}
