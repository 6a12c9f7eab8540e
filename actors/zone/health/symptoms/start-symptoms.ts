// Symptoms of scheduled pods that cannot start: images, missing configuration, commands, volumes and sandboxes.

import { PENDING_RESTORE } from '../../../objects/storage/pending-restore.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Remedy, Subject } from '../../../objects/health/finding.ts';
import { NO_VARIANT } from '../../../objects/images/architecture.ts';
import {
  architectureRemedy,
  containerText,
  lastExit,
  tinyLimitCause,
  wrongArchitecture,
} from './container-symptoms.ts';
import type { ContainerCase } from './container-symptoms.ts';
import { describeRemedy, editRemedy, runRemedy } from './remedies.ts';
import { APPLY_MS, createdMs, MINUTE_MS, shortened, subjectOf, subjectText } from './symptom.ts';
import type { Observations, Problem } from './symptom.ts';

/** How long a pod may take to start before it causes an alert. Large images and slow registries are common. */
const START_AFTER_MS = 5 * MINUTE_MS;
/** Volumes and sandboxes often fail at first, while a disk is attached or a node starts. */
const SETUP_MS = 30_000;

/** Waiting reasons that pass by themselves, or that another symptom covers. */
const TRANSIENT_REASONS = new Set(['', 'ContainerCreating', 'PodInitializing', 'CrashLoopBackOff']);
const SETUP_REASONS = new Set([
  'FailedMount',
  'FailedAttachVolume',
  'FailedCreatePodSandBox',
  'FailedPrepareDynamicResources',
  'FailedAllocateDevices',
]);

/** The message for a loaded or built image that no machine can serve. */
const LOST_IMAGE = /was loaded from a file, and no machine can serve it/;
/** The messages for a pod that may not write its geo-replicated volumes in this zone. */
const FENCED =
  /no majority of voting zones|has outdated data: zone|persistentvolumeclaim "[^"]+" (is geo-replicated|is moving to zone|waits until a majority)/;

type Pod = Stored<'Pod'>;
type Cause = Pick<Problem, 'why' | 'evidence' | 'remedies'>;

const startedMs = (pod: Pod): number => parseTimestamp(pod.status?.startTime) ?? createdMs(pod);

const cannotStart = (
  owner: Subject,
  pod: Pod,
  cause: Cause,
  sinceMs: number,
  normalMs: number,
): Problem => ({
  rule: 'cannot-start',
  impact: 'outage',
  title: `${subjectText(owner)} cannot start on ${pod.spec?.nodeName ?? ''}`,
  ...cause,
  sinceMs,
  normalUntilMs: startedMs(pod) + normalMs,
  afterMs: START_AFTER_MS,
});

/** The keys that the pod needs in a Secret or ConfigMap. */
function keysUsed({ spec }: Pod, kind: string, name: string): readonly string[] {
  const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])];
  const ofVariables = containers
    .flatMap(({ env = [] }) => env)
    .map(({ valueFrom }) =>
      kind === 'secret' ? valueFrom?.secretKeyRef : valueFrom?.configMapKeyRef,
    )
    .flatMap((ref) => (ref?.name === name ? ref.key : []));
  const ofVolumes = (spec?.volumes ?? []).flatMap(({ secret, configMap }) => {
    const source =
      kind === 'secret'
        ? secret?.secretName === name && secret
        : configMap?.name === name && configMap;
    return source ? (source.items ?? []).map(({ key }) => key) : [];
  });
  return [...new Set([...ofVariables, ...ofVolumes])];
}

/** The remedy for a message that names a missing Secret, ConfigMap or key. */
function missingObjectRemedy(pod: Pod, message: string): Remedy | undefined {
  const { namespace } = pod.metadata;
  const [, key, holder, holderName] =
    /couldn't find key (\S+) in (Secret|ConfigMap) \S+\/(\S+)/.exec(message) ?? [];
  if (key !== undefined) {
    const patch = JSON.stringify({
      [holder === 'Secret' ? 'stringData' : 'data']: { [key]: 'VALUE' },
    });
    const text = `Add the key ${key} to the ${holder} ${holderName}, with its value in place of VALUE`;
    return runRemedy(
      text,
      namespace,
      'patch',
      `${holder!.toLowerCase()}/${holderName}`,
      '-p',
      patch,
    );
  }
  const [, kind, name] = /\b(secret|configmap) "([^"]+)" not found/.exec(message) ?? [];
  return kind === undefined || name === undefined ? undefined : creationRemedy(pod, kind, name);
}

/** No setting of a fenced pod is wrong. */
function fencedRemedies(
  { metadata: { namespace } }: Pod,
  message: string,
): readonly Remedy[] | undefined {
  if (!FENCED.test(message)) return undefined;
  return [
    runRemedy('See which zone may write its volumes', '', 'move', namespace),
    runRemedy('See which zones are reachable', '', 'zones'),
  ];
}

/** `kind` is `secret` or `configmap`. */
export function creationRemedy(pod: Pod, kind: string, name: string): Remedy {
  const { namespace } = pod.metadata;
  const keys = keysUsed(pod, kind, name);
  const literals = (keys.length === 0 ? ['KEY'] : keys).map((one) => `--from-literal=${one}=VALUE`);
  const text = `Create the ${kind === 'secret' ? 'Secret' : 'ConfigMap'} ${name}, with your data in place of ${keys.length === 0 ? 'KEY=' : ''}VALUE`;
  return runRemedy(
    text,
    namespace,
    'create',
    ...(kind === 'secret' ? [kind, 'generic'] : [kind]),
    name,
    ...literals,
  );
}

function imageCause(
  one: ContainerCase,
  reason: string,
  message: string,
  { view }: Observations,
): Cause {
  const { owner, spec, pod } = one;
  const image = spec.image ?? '';
  const failed = one
    .events()
    .find((event) => event.message?.startsWith(`Failed to pull image "${image}"`));
  // Each layer of an engine's error repeats the image's name.
  const error = (failed?.message ?? message).replace(/^.*(?:image|reference) "[^"]*": /, '');
  const evidence = [{ label: 'Pull error', lines: [shortened(error === '' ? reason : error)] }];
  const why = `${containerText(one)} cannot get the image ${image}`;
  const correct = editRemedy(`Correct the image of container ${spec.name}`, owner);
  if (LOST_IMAGE.test(error)) {
    const text =
      'Run `skein deploy` again in the folder of its Compose project, or load the image again with `skein images load`';
    return { why: `${why}: no machine can serve it now`, evidence, remedies: [{ text }] };
  }
  if (reason === 'ErrImageNeverPull') {
    const text = 'Set imagePullPolicy to IfNotPresent, or load the image with `skein images load`';
    return {
      why: `${why}: it is not on the machine, and imagePullPolicy is Never`,
      remedies: [editRemedy(text, owner)],
    };
  }
  if (error.includes(NO_VARIANT)) {
    return {
      why: `${why}: ${error.slice(error.indexOf(NO_VARIANT))}`,
      remedies: [architectureRemedy(one)],
    };
  }
  const absent = pod.spec?.imagePullSecrets?.find(
    ({ name = '' }) => view.get('Secret', owner.namespace, name) === undefined,
  );
  if (absent !== undefined) {
    const text = `Create the Secret ${absent.name} with \`skein create secret docker-registry\`, or correct imagePullSecrets`;
    return {
      why: `${why}, and its pull Secret ${absent.name} does not exist`,
      evidence,
      remedies: [editRemedy(text, owner), correct],
    };
  }
  const isDenied = /\b40[13]\b|denied|unauthori[sz]ed|authorization failed/i.test(error);
  const isUnreachable =
    /no such host|lookup |dial tcp|timeout|certificate|ENOTFOUND|ECONNREFUSED/i.test(error);
  const others = [
    ...(isDenied
      ? [editRemedy('If the image is private, name its credentials in imagePullSecrets', owner)]
      : []),
    ...(isUnreachable
      ? [{ text: 'If the name is right, make the registry reachable from the machine' }]
      : []),
  ];
  return { why, evidence, remedies: [correct, ...others] };
}

/** The symptom of a container that cannot be created or started. */
export function containerStartProblem(one: ContainerCase, seen: Observations): Problem | undefined {
  const { owner, pod, status } = one;
  const exit = lastExit(status);
  const waiting = status.state?.waiting;
  const isUnstartable = exit?.reason === 'StartError' && status.state?.running === undefined;
  const { reason = '', message = '' } = (isUnstartable ? exit : waiting) ?? {};
  if (TRANSIENT_REASONS.has(reason)) return undefined;
  const sinceMs = Math.max(
    startedMs(pod),
    isUnstartable ? 0 : (parseTimestamp(exit?.finishedAt) ?? 0),
  );
  if (reason.includes('Image'))
    return cannotStart(owner, pod, imageCause(one, reason, message, seen), sinceMs, APPLY_MS);
  const isOfCommand = isUnstartable && /\bexec\b|executable/.test(message);
  const advice = /runAsNonRoot/.test(message)
    ? 'Set runAsUser to a user other than root'
    : isOfCommand
      ? `Correct the command of container ${status.name}`
      : `Correct the setting of container ${status.name} that this error names`;
  const cause = tinyLimitCause(one) ??
    (isUnstartable ? wrongArchitecture(one) : undefined) ?? {
      why: `${containerText(one)}: ${shortened(message === '' ? reason : message)}`,
      remedies:
        fencedRemedies(pod, message) ??
        [missingObjectRemedy(pod, message) ?? [], editRemedy(advice, owner)].flat(),
    };
  return cannotStart(owner, pod, cause, sinceMs, APPLY_MS);
}

/** The symptom of a pod whose volumes or sandbox cannot be set up. */
export function setupProblem(
  owner: Subject,
  pod: Pod,
  events: readonly Stored<'Event'>[],
): Problem | undefined {
  const at = events.findIndex(({ reason }) => SETUP_REASONS.has(reason ?? ''));
  const hasMovedOn = events.some(({ reason }) => reason === 'Pulling' || reason === 'Pulled');
  if (at < 0 || hasMovedOn) return undefined;
  const { reason, message = '' } = events[at]!;
  const missing = message.includes(PENDING_RESTORE)
    ? runRemedy('Fill its volumes from the backup', '', 'restore', 'BACKUP', '--volumes')
    : missingObjectRemedy(pod, message);
  const tiny = pod.spec?.containers
    ?.map((spec) => tinyLimitCause({ owner, spec, isInit: false }))
    .find(Boolean);
  if (tiny !== undefined) return cannotStart(owner, pod, tiny, startedMs(pod), APPLY_MS);
  const node = pod.spec?.nodeName ?? '';
  const remedies =
    reason === 'FailedCreatePodSandBox'
      ? [
          runRemedy(
            'Check whether the machine can start any pod',
            '',
            'doctor',
            '--probe',
            '--node',
            node,
          ),
        ]
      : (fencedRemedies(pod, message) ??
        [
          missing ?? [],
          editRemedy('Correct its volumes', owner),
          describeRemedy('See its Events', subjectOf('Pod', pod)),
        ].flat());
  const why = `pod ${pod.metadata.name}: ${shortened(message)}`;
  return cannotStart(
    owner,
    pod,
    { why, remedies },
    startedMs(pod),
    missing === undefined ? SETUP_MS : APPLY_MS,
  );
}
