// Symptoms of containers that have run: OOM kills, crashes, and failing probes.

import type {
  Container,
  ContainerStateTerminated,
  ContainerStatus,
} from 'kubernetes-types/core/v1.d.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { Evidence, Remedy, Subject } from '../../../objects/health/finding.ts';
import { WRONG_ARCHITECTURE } from '../../../objects/images/architecture.ts';
import { bytesQuantity, quantityUnits } from '../../../values/quantity.ts';
import { editRemedy, runRemedy, templateRemedy } from './remedies.ts';
import { eventMs, MINUTE_MS, NEVER, shortened, subjectText } from './symptom.ts';
import type { LogSource, Problem } from './symptom.ts';

/** A container that ran for longer than this did not crash at startup, and one that exited longer ago is stable. */
const RECENT_MS = 10 * MINUTE_MS;
const RESTARTS_LIMIT = 3;
const OOM_TTL_MS = 60 * MINUTE_MS;
/** A container may fail its readiness probe for this long while it starts, unless the probe allows more. */
const STARTUP_MS = MINUTE_MS;
/** How long a pod may stay unready before it causes an alert: the default progress deadline of Deployments. */
export const PROGRESS_MS = 10 * MINUTE_MS;

/** One container of a pod, and the workload that its symptoms are reported against. */
export interface ContainerCase {
  readonly owner: Subject;
  readonly pod: Stored<'Pod'>;
  readonly spec: Container;
  readonly status: ContainerStatus;
  readonly isInit: boolean;
  /** When the pod's node last became ready or not ready. */
  readonly nodeChangedMs: number;
  /** The pod's Events, the newest first. */
  readonly events: () => readonly Stored<'Event'>[];
  readonly nowMs: number;
}

export const lastExit = ({
  lastState,
  state,
}: ContainerStatus): ContainerStateTerminated | undefined =>
  state?.terminated ?? lastState?.terminated;

export const containerText = ({ pod, status, isInit }: ContainerCase): string =>
  `${isInit ? 'init container' : 'container'} ${status.name} of pod ${pod.metadata.name}`;

const onNode = ({ pod }: ContainerCase): string => `on ${pod.spec?.nodeName ?? ''}`;

/** The log of the run that ended last. */
export const logOf = ({ pod, status }: ContainerCase, hasEnded = true): LogSource => ({
  node: pod.spec?.nodeName ?? '',
  uid: pod.metadata.uid,
  container: status.name,
  previous: hasEnded && status.state?.running !== undefined,
});

const changeRemedy = (one: ContainerCase, text: string, label: string, change: object): Remedy =>
  templateRemedy(text, label, one.owner, {
    [one.isInit ? 'initContainers' : 'containers']: [{ name: one.status.name, ...change }],
  });

/** Unlike the log of one container, a search still works after the pod was replaced. */
const logsRemedy = ({ owner, status }: ContainerCase): Remedy =>
  runRemedy(
    'Read its logs',
    owner.namespace,
    'logs',
    `${owner.kind.toLowerCase()}/${owner.name}`,
    '-c',
    status.name,
    '--since',
    '1h',
  );

/** No program starts with less memory, so such a limit has the wrong unit. */
const TINY_LIMIT_BYTES = 1 << 20;

export function tinyLimitCause({
  owner,
  spec,
  isInit,
}: Pick<ContainerCase, 'owner' | 'spec' | 'isInit'>):
  | Pick<Problem, 'why' | 'remedies'>
  | undefined {
  const { limits, requests } = spec.resources ?? {};
  const limit = limits?.['memory'];
  if (limit === undefined || quantityUnits(limit) === 0 || quantityUnits(limit) >= TINY_LIMIT_BYTES)
    return undefined;
  const meant = (text: string): string => `${Math.ceil(Number.parseFloat(text))}Mi`;
  const request = requests?.['memory'];
  const resources = {
    limits: { memory: meant(limit) },
    ...(request && { requests: { memory: meant(request) } }),
  };
  const change = { [isInit ? 'initContainers' : 'containers']: [{ name: spec.name, resources }] };
  return {
    why: `container ${spec.name} has the memory limit ${limit}, which is less than 1 MiB: m means thousandths of a byte, and Mi mebibytes`,
    remedies: [
      templateRemedy(`Set the limit to ${meant(limit)}`, `Use ${meant(limit)}`, owner, change),
    ],
  };
}

export function outOfMemory(one: ContainerCase): Pick<Problem, 'why' | 'remedies'> {
  const tiny = tinyLimitCause(one);
  if (tiny !== undefined) return tiny;
  const limit = one.spec.resources?.limits?.['memory'];
  const killed = `${containerText(one)} used too much memory, and was killed`;
  if (limit === undefined) {
    const text =
      'Set a memory request that covers its use, so that it gets a machine with enough memory';
    return {
      why: `${killed}: it has no limit, and its machine or pod ran out`,
      remedies: [editRemedy(text, one.owner)],
    };
  }
  const memory = bytesQuantity(2 * quantityUnits(limit));
  const change = { resources: { limits: { memory } } };
  return {
    why: `${killed} at its limit of ${limit}`,
    remedies: [
      changeRemedy(one, `Raise the memory limit to ${memory}`, `Raise limit to ${memory}`, change),
    ],
  };
}

const PROBES = ['liveness', 'startup', 'readiness'] as const;
type ProbeType = (typeof PROBES)[number];

function eventOf(one: ContainerCase, reason: string, message: RegExp): Stored<'Event'> | undefined {
  return one
    .events()
    .find(
      (event) =>
        event.reason === reason &&
        message.test(event.message ?? '') &&
        event.involvedObject.fieldPath?.endsWith(`{${one.status.name}}`) === true,
    );
}

function probeFailure(
  one: ContainerCase,
  type: ProbeType,
): Pick<Problem, 'evidence' | 'remedies'> & { readonly what: string } {
  const field = `${type}Probe` as const;
  const { httpGet, tcpSocket, grpc, exec } = one.spec[field] ?? {};
  const error = eventOf(one, 'Unhealthy', new RegExp(`^${type} probe`, 'i'))?.message;
  const { port } = httpGet ?? tcpSocket ?? grpc ?? {};
  const action =
    exec === undefined
      ? `${httpGet === undefined ? '' : `GET ${httpGet.path ?? '/'} at `}port ${port}`
      : (exec.command ?? []).join(' ');
  const declared = (one.spec.ports ?? []).filter(({ protocol }) => protocol !== 'UDP');
  const isUndeclared = !declared.some(
    ({ name, containerPort }) => port === name || port === containerPort,
  );
  const better = declared[0]?.containerPort;
  const handler = httpGet ? 'httpGet' : tcpSocket ? 'tcpSocket' : 'grpc';
  const isWrongPort =
    exec === undefined && isUndeclared && better !== undefined && /refused/i.test(error ?? '');
  const evidence: readonly Evidence[] =
    error === undefined ? [] : [{ label: 'Probe error', lines: [shortened(error)] }];
  return {
    what: `its ${type} probe (${shortened(action)})`,
    evidence,
    remedies: [
      ...(isWrongPort
        ? [
            changeRemedy(
              one,
              `Probe port ${better}, which the container declares`,
              `Probe port ${better}`,
              { [field]: { [handler]: { port: better } } },
            ),
          ]
        : []),
      editRemedy(
        `Correct the ${field} of container ${one.status.name}, or give the program more time`,
        one.owner,
      ),
    ],
  };
}

/** The probe or hook for which the node stopped this run of the container. */
function stoppedFor(
  one: ContainerCase,
  exit: ContainerStateTerminated,
): Pick<Problem, 'why' | 'evidence' | 'remedies'> | undefined {
  // Repeats of an Event are counted only every five minutes.
  const sinceMs = (parseTimestamp(exit.startedAt) ?? 0) - RECENT_MS;
  const killing = eventOf(one, 'Killing', /failed \w+ probe|FailedPostStartHook/);
  if (killing === undefined || eventMs(killing) < sinceMs) return undefined;
  const type = PROBES.find((name) => killing.message?.includes(name));
  if (type !== undefined) {
    const { what, ...rest } = probeFailure(one, type);
    return { ...rest, why: `${containerText(one)} is restarted because it fails ${what}` };
  }
  const error = eventOf(one, 'FailedPostStartHook', /./)?.message ?? '';
  return {
    why: `${containerText(one)} is restarted because its postStart hook fails`,
    evidence: [{ label: 'Hook error', lines: [shortened(error)] }],
    remedies: [editRemedy('Correct the postStart hook', one.owner)],
  };
}

const EXIT_MEANINGS: Readonly<Record<number, string>> = {
  126: 'not executable',
  127: 'command not found',
  137: 'SIGKILL',
  139: 'segmentation fault',
  143: 'SIGTERM',
};

export function exitText({ exitCode, message = '' }: ContainerStateTerminated): string {
  const meaning = EXIT_MEANINGS[exitCode];
  const said = message.trim() === '' ? '' : `: ${shortened(message.trim())}`;
  return `exited with code ${exitCode}${meaning === undefined ? '' : ` (${meaning})`}${said}`;
}

export const architectureRemedy = ({ owner }: ContainerCase): Remedy =>
  editRemedy(
    "Use an image that is built for the machine's architecture, or select other machines by the label kubernetes.io/arch",
    owner,
  );

/** The cause of a failure, if the node has reported an image for another architecture. */
export function wrongArchitecture(
  one: ContainerCase,
): Pick<Problem, 'why' | 'remedies'> | undefined {
  const event = eventOf(one, WRONG_ARCHITECTURE, /./);
  return (
    event && {
      why: `${containerText(one)} fails: ${event.message}`,
      remedies: [architectureRemedy(one)],
    }
  );
}

function crash(
  one: ContainerCase,
  exit: ContainerStateTerminated,
): Pick<Problem, 'why' | 'remedies'> {
  const why = `${containerText(one)} ${exitText(exit)}, after ${one.status.restartCount} restarts`;
  if (exit.exitCode === 0) {
    const text = 'Give it a command that keeps running in the foreground, or run it as a Job';
    return {
      why: `${why}: its command ends, and is restarted`,
      remedies: [editRemedy(text, one.owner)],
    };
  }
  return (
    wrongArchitecture(one) ?? {
      why,
      remedies: [logsRemedy(one), editRemedy('Correct its command or configuration', one.owner)],
    }
  );
}

/** Exits that the machine caused, by a restart or by losing its lease, and exits of containers that never ran. */
const NOT_CRASHES = new Set([
  'DeadlineExceeded',
  'ContainerStatusUnknown',
  'Unknown',
  'StartError',
]);

/** Whether a shutdown has stopped the container, which has run again since its machine came back. */
function endedWithMachine(
  { nodeChangedMs, status }: ContainerCase,
  { exitCode, reason }: ContainerStateTerminated,
  endedMs: number,
): boolean {
  const isStopped = [0, 137, 143].includes(exitCode) && reason !== 'OOMKilled';
  return isStopped && status.state?.running !== undefined && endedMs <= nodeChangedMs;
}

/** The symptom of a container that has exited. */
export function exitProblem(one: ContainerCase): Problem | undefined {
  const { owner, status, nowMs } = one;
  const exit = lastExit(status);
  const endedMs = parseTimestamp(exit?.finishedAt);
  if (exit === undefined || endedMs === undefined || NOT_CRASHES.has(exit.reason ?? ''))
    return undefined;
  const isDone =
    status.state?.terminated?.exitCode === 0 &&
    (one.isInit || one.pod.spec?.restartPolicy !== 'Always');
  if (isDone || endedWithMachine(one, exit, endedMs)) return undefined;
  const ranMs = endedMs - (parseTimestamp(exit.startedAt) ?? endedMs);
  const runningSinceMs = parseTimestamp(status.state?.running?.startedAt) ?? endedMs;
  // A container has recovered once it has been ready for much longer than its last run.
  const recoveredMs = status.ready ? runningSinceMs + Math.max(MINUTE_MS, 2 * ranMs) : Infinity;
  const isLooping = status.restartCount > 0 && ranMs < RECENT_MS && nowMs < recoveredMs;
  const impact = isLooping || !status.ready ? 'outage' : 'risk';
  if (exit.reason === 'OOMKilled') {
    const title = `${subjectText(owner)} ran out of memory ${onNode(one)}`;
    const times = { sinceMs: endedMs, afterMs: 0, untilMs: endedMs + OOM_TTL_MS };
    return { rule: 'out-of-memory', impact, title, ...outOfMemory(one), ...times };
  }
  const isWaiting = status.state?.waiting?.reason === 'CrashLoopBackOff';
  if (!isLooping || (status.restartCount < 2 && !isWaiting)) return undefined;
  const stopped = stoppedFor(one, exit);
  return {
    rule: 'crashing',
    impact,
    title: `${subjectText(owner)} ${stopped === undefined ? 'keeps crashing' : 'keeps being restarted'} ${onNode(one)}`,
    ...(stopped ?? crash(one, exit)),
    log: logOf(one),
    sinceMs: Math.min(
      endedMs,
      parseTimestamp(eventOf(one, 'BackOff', /restarting/)?.firstTimestamp) ?? endedMs,
    ),
    afterMs: status.restartCount >= RESTARTS_LIMIT ? 0 : NEVER,
    untilMs: Math.min(endedMs + RECENT_MS, recoveredMs),
  };
}

/** The symptom of a container that runs and is not ready. `unreadyMs` is when its pod last became unready. */
export function readinessProblem(one: ContainerCase, unreadyMs: number): Problem | undefined {
  const { owner, status, spec } = one;
  const startedMs = parseTimestamp(status.state?.running?.startedAt);
  const type = status.started === false && spec.startupProbe ? 'startup' : 'readiness';
  const probe = spec[`${type}Probe`];
  if (startedMs === undefined || status.ready || probe === undefined) return undefined;
  const { what, ...rest } = probeFailure(one, type);
  if (rest.evidence?.length === 0) return undefined;
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = probe;
  const allowedMs = 1_000 * (initialDelaySeconds + periodSeconds * failureThreshold);
  // A probe that is refused at a port which the container does not declare will not succeed later.
  const isHopeless = rest.remedies.length > 1;
  return {
    rule: 'probe-failing',
    impact: 'outage',
    title: `${subjectText(owner)} fails its ${type} probe ${onNode(one)}`,
    why: `${containerText(one)} is running, but gets no traffic because it fails ${what}`,
    ...rest,
    log: logOf(one, false),
    sinceMs: Math.max(startedMs, unreadyMs),
    normalUntilMs: startedMs + (isHopeless ? allowedMs : Math.max(STARTUP_MS, allowedMs)),
    afterMs: Math.max(PROGRESS_MS, allowedMs),
  };
}
