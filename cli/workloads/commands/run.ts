// `skein run NAME --image IMAGE`: creates a pod from a few flags. With -i, it also attaches to the pod's process.

import { mergePatch } from '../../../runtime/index.ts';
import { namespaceFlag, type Command } from '../../shell/command.ts';
import {
  givenFields,
  namespaceOf,
  neededText,
  pairOf,
  pairsOf,
  portOf,
  type Fields,
} from '../../objects/create/maker-flags.ts';
import { writeFlags, writeOptionsOf } from '../../objects/write-flags.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { structureOf } from '../../shell/structure-text.ts';
import type { ApiObject } from '../../client/watch.ts';
import type { Arguments } from '../../shell/flags.ts';
import { makeBuilt } from '../../objects/create/create-objects.ts';
import { runAttached } from '../attached-run.ts';
import { secondsFlag } from '../../shell/argument-checks.ts';

const NAME = 'run';
const RESTARTS = ['Always', 'OnFailure', 'Never'];

function restartOf(args: Arguments): string {
  const restart = args.text('restart') ?? 'Always';
  if (RESTARTS.includes(restart)) return restart;
  throw wrongUsage(`--restart ${restart} is not one of ${RESTARTS.join(', ')}.`);
}

function containerOf(args: Arguments, name: string): Fields {
  const port = args.text('port');
  const env = args.texts('env').map((text) => {
    const [key, value] = pairOf(text, 'env');
    return { name: key, value };
  });
  const wantsInput = args.isSet('stdin') === true;
  const argv = args.rest.length === 0 ? undefined : args.rest;
  const isCommand = args.isSet('command') === true;
  return {
    name,
    image: neededText({ args, command: NAME }, 'image'),
    ...givenFields({
      imagePullPolicy: args.text('image-pull-policy'),
      command: isCommand ? argv : undefined,
      args: isCommand ? undefined : argv,
      env: env.length === 0 ? undefined : env,
      ports: port === undefined ? undefined : [{ containerPort: portOf(port, 'port') }],
      stdin: wantsInput ? true : undefined,
      stdinOnce: wantsInput ? true : undefined,
      tty: args.isSet('tty') === true ? true : undefined,
      securityContext: args.isSet('privileged') === true ? { privileged: true } : undefined,
    }),
  };
}

function podOf(args: Arguments, name: string): ApiObject {
  const order = { args, command: NAME };
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      ...namespaceOf({ args }),
      labels: pairsOf(order, 'labels') ?? { run: name },
      ...givenFields({ annotations: pairsOf(order, 'annotations') }),
    },
    spec: {
      containers: [containerOf(args, name)],
      dnsPolicy: 'ClusterFirst',
      restartPolicy: restartOf(args),
    },
  };
  const overrides = args.text('overrides');
  if (overrides === undefined) return pod;
  return mergePatch(pod, structureOf(overrides, '--overrides')) as ApiObject;
}

/** The Service that --expose creates. */
function serviceOf(args: Arguments, { metadata }: ApiObject): ApiObject {
  const port = portOf(neededText({ args, command: NAME }, 'port'), 'port');
  const { name, namespace } = metadata!;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: name!, ...(namespace === undefined ? {} : { namespace }) },
    spec: {
      ports: [{ port, protocol: 'TCP', targetPort: port }],
      selector: metadata?.labels,
    },
  };
}

export const runCommand: Command = {
  name: NAME,
  summary: 'Run one pod of an image; with -it, attach a terminal',
  usage: 'NAME --image IMAGE [-- ARGUMENT…]',
  flags: {
    image: { value: 'IMAGE', help: 'the image that it runs' },
    command: { help: 'the words after -- are the command, not its arguments' },
    env: {
      short: 'e',
      value: 'KEY=VALUE',
      repeatable: true,
      help: 'an environment variable',
    },
    port: { value: 'PORT', help: 'the port on which the container listens' },
    expose: { help: 'also create a Service for this port' },
    labels: { short: 'l', value: 'KEY=VALUE,…', help: 'its labels (default: run=NAME)' },
    annotations: { value: 'KEY=VALUE,…', repeatable: true, help: 'its annotations' },
    restart: { value: 'WHEN', help: 'restart policy: Always (default), OnFailure or Never' },
    'image-pull-policy': { value: 'WHEN', help: 'pull the image: Always, IfNotPresent or Never' },
    privileged: { help: 'run the container in privileged mode' },
    overrides: { value: 'JSON', help: 'fields of the pod that override these flags' },
    stdin: { short: 'i', help: 'attach, and pass standard input to the container' },
    tty: { short: 't', help: 'allocate a terminal' },
    attach: { help: 'attach, and print the output of the container' },
    'pod-running-timeout': { value: 'TIME', help: 'how long it may take to start (default: 1m)' },
    rm: { help: 'with -i or --attach: delete the pod at the end' },
    ...namespaceFlag,
    ...writeFlags,
  },
  asksPeer: true,
  examples: [
    'skein run web --image nginx --port 80',
    'skein run look --image busybox -it --rm --restart Never -- sh',
  ],
  run: async (invocation) => {
    const { args } = invocation;
    const [name, ...more] = args.positionals;
    if (name === undefined) throw wrongUsage('Specify a NAME for the pod.');
    if (more.length > 0) {
      throw wrongUsage(`Put -- before its arguments: -- ${more.join(' ')}`);
    }
    const stays = args.isSet('stdin') === true || args.isSet('attach') === true;
    if (args.isSet('tty') === true && args.isSet('stdin') !== true) {
      throw wrongUsage('A terminal (-t) needs standard input: -it.');
    }
    if (args.isSet('rm') === true && !stays) {
      throw wrongUsage('--rm deletes the pod when you detach, so it needs -i or --attach.');
    }
    const pod = podOf(args, name);
    const isExposed = args.isSet('expose') === true;
    const built = isExposed ? [serviceOf(args, pod), pod] : [pod];
    const writeOptions = writeOptionsOf(invocation);
    const startMs = secondsFlag(args, 'pod-running-timeout', '1m', { allowsZero: true }) * 1_000;
    if (!stays || writeOptions.dryRun !== 'none') {
      await makeBuilt(invocation.session, built, writeOptions);
      return EXIT.done;
    }
    // Only the output of the pod is printed, without a message about its creation.
    const create = (object: ApiObject): Promise<unknown> =>
      makeBuilt(invocation.session, [object], { ...writeOptions, report: () => undefined });
    if (isExposed) await create(serviceOf(args, pod));
    return runAttached(await invocation.session(), invocation.terminal, {
      name,
      pod,
      create,
      startMs,
      restartPolicy: restartOf(args),
      stdin: args.isSet('stdin') === true,
      tty: args.isSet('tty') === true,
      deletesPod: args.isSet('rm') === true,
    });
  },
};
