// The dashboard's findings, worst first, each with its cause and remedy, and a summary of one sentence.

import type { Health } from './health.ts';
import { asSentence, byHealth, plural } from './health.ts';
import type { Machine } from './machines.ts';
import type { DoctorFinding, SilencedAlert } from './objects.ts';
import type { Workload } from './workloads.ts';
import { stateText } from './workloads.ts';

export interface Finding {
  /** Stable for as long as the problem lasts. */
  readonly id: string;
  readonly health: Exclude<Health, 'well' | 'busy'> | 'note';
  readonly title: string;
  readonly why?: string;
  readonly remedy?: string;
  /** A command for the next step. */
  readonly command?: string;
  /** The workload that the finding is about. */
  readonly workload?: string;
  /** A pending pod that the scheduler can explain. */
  readonly waiting?: { readonly namespace: string; readonly name: string };
  readonly since?: string;
  /** Who silenced the alert, and why. */
  readonly silencedBy?: string;
}

/** Short names of kinds, as people type them. */
const SHORT: Readonly<Record<string, string>> = {
  Deployment: 'deploy',
  StatefulSet: 'sts',
  DaemonSet: 'ds',
  ReplicaSet: 'rs',
  Job: 'job',
  Pod: 'pod',
};

/** The command-line arguments that name a workload, such as `deploy/web -n shop`. */
export const targetText = ({
  kind,
  name,
  namespace,
}: Pick<Workload, 'kind' | 'name' | 'namespace'>): string =>
  `${SHORT[kind] ?? kind.toLowerCase()}/${name}${namespace === 'default' ? '' : ` -n ${namespace}`}`;

type Advice = Pick<Finding, 'remedy' | 'command'>;

function adviceFor(workload: Workload): Advice {
  const { cause, pods, namespace } = workload;
  const whole = targetText(workload);
  const worst =
    pods.find(({ state }) => state.cause !== undefined && state.cause === cause) ??
    pods.find(({ state }) => state.why !== undefined);
  const pod = worst && targetText({ kind: 'Pod', name: worst.name, namespace });
  const podName = pod?.replace('pod/', '') ?? '';
  switch (cause) {
    case 'room':
      return {
        remedy: 'Add capacity, or lower its resource requests.',
        command: `skein why ${pod ?? whole}`,
      };
    case 'image':
      return {
        remedy: 'Correct the image name, or add credentials for its registry.',
        command: `skein describe ${pod ?? whole}`,
      };
    case 'settings':
      return {
        remedy: 'Create the objects that it refers to, or correct its command.',
        command: `skein describe ${pod ?? whole}`,
      };
    case 'memory':
      return {
        remedy: 'Raise its memory limit, or find out why it uses so much.',
        command: `skein top pods${namespace === 'default' ? '' : ` -n ${namespace}`}`,
      };
    case 'crash':
      return {
        remedy: 'Read the logs of the crashed container.',
        command: `skein logs ${podName} --previous`,
      };
    case 'failed':
      return { remedy: 'Read its logs.', command: `skein logs ${podName || whole}` };
    case 'probe':
      return { remedy: 'Read its logs.', command: `skein logs ${podName}` };
    case 'rollout':
      return {
        remedy: 'Roll back to the previous revision, or fix this one.',
        command: `skein rollout undo ${whole}`,
      };
    case 'refused':
      return {
        remedy:
          'A quota or a policy rejects its pods: change the quota, the policy or the workload.',
        command: `skein describe ${whole}`,
      };
    case 'zone':
      return { remedy: 'It runs again when that zone returns.', command: 'skein zones' };
    case 'ending':
      return {
        remedy:
          'Check whether its machine is reachable; a single-writer pod is not replaced until it has stopped.',
        command: 'skein doctor',
      };
    default:
      return { command: `skein describe ${pod ?? whole}` };
  }
}

function ofWorkload(workload: Workload): Finding[] {
  const { health, id, why, cause, pods, namespace } = workload;
  if (health !== 'fault' && health !== 'attention') return [];
  const waiting = cause === 'room' ? pods.find(({ state }) => state.cause === 'room') : undefined;
  return [
    {
      id,
      health,
      title: stateText(workload),
      ...(why !== undefined && why !== '' && { why: asSentence(why) }),
      ...adviceFor(workload),
      workload: id,
      ...(waiting !== undefined && { waiting: { namespace, name: waiting.name } }),
    },
  ];
}

const ofMachine = ({ name, health, word, why, since }: Machine): Finding[] =>
  health === 'fault' || health === 'attention'
    ? [
        {
          id: `machine/${name}`,
          health,
          title: `The machine ${name} is ${word}`,
          ...(why !== undefined && { why: asSentence(why) }),
          remedy:
            word === 'unavailable'
              ? 'Start the machine or its peer. Meanwhile its pods run on other machines.'
              : 'Check its conditions and its resource usage.',
          command: word === 'unavailable' ? 'skein peers' : `skein describe node ${name}`,
          ...(since !== undefined && { since }),
        },
      ]
    : [];

/** Extracts the command from a remedy of `skein doctor`, if the remedy contains a command. */
const commandIn = (remedy: string): string | undefined =>
  /`((?:skein|kubectl) [^`]+)`/.exec(remedy)?.[1] ?? /^(?:skein|kubectl) .+$/.exec(remedy)?.[0];

const isAboutLostZone = ({ check }: DoctorFinding): boolean => check === 'zone unreachable';

function ofDoctor(finding: DoctorFinding): Finding {
  const { severity, sentence, remedy = '' } = finding;
  const command = commandIn(remedy);
  // The sentence about a lost zone goes on to name the workloads that stopped with it.
  const [title = '', why] = isAboutLostZone(finding) ? sentence.split('; ') : [sentence];
  return {
    id: `doctor/${title}`,
    health: severity !== 'fault' ? 'note' : isAboutLostZone(finding) ? 'fault' : 'attention',
    title: asSentence(title).replace(/\.$/, ''),
    ...(why !== undefined && { why: asSentence(why) }),
    ...(remedy !== '' && remedy !== command && { remedy: asSentence(remedy) }),
    ...(command !== undefined && { command }),
  };
}

const ORDER: readonly Finding['health'][] = ['fault', 'attention', 'note'];

/** The silence of each finding, by the finding's id. */
const silencesOf = (alerts: readonly SilencedAlert[]): ReadonlyMap<string, string> =>
  new Map(
    alerts.flatMap(({ metadata = {}, spec = {}, status = {} }) => {
      const { kind = '', name = '' } = spec;
      const id = kind === 'Node' ? `machine/${name}` : `${metadata.namespace}/${kind}/${name}`;
      return status.silencedBy === undefined ? [] : [[id, status.silencedBy] as const];
    }),
  );

/**
 * All findings, the worst first. Doctor findings about an unreachable machine are merged with that machine's finding.
 */
export function findingsOf(
  machines: readonly Machine[],
  workloads: readonly Workload[],
  doctorFindings: readonly DoctorFinding[],
  alerts: readonly SilencedAlert[] = [],
): readonly Finding[] {
  const silences = silencesOf(alerts);
  const away = new Set(
    machines.filter(({ word }) => word === 'unavailable').map(({ name }) => name),
  );
  const others = doctorFindings.filter(({ peers = [] }) => !peers.some((name) => away.has(name)));
  return [
    ...others.filter(isAboutLostZone).map(ofDoctor),
    ...machines.flatMap(ofMachine),
    ...[...workloads].sort((a, b) => byHealth(a.health, b.health)).flatMap(ofWorkload),
    ...others.filter((finding) => !isAboutLostZone(finding)).map(ofDoctor),
  ]
    .map((finding): Finding => {
      const silencedBy = silences.get(finding.id);
      return silencedBy === undefined ? finding : { ...finding, health: 'note', silencedBy };
    })
    .sort((a, b) => ORDER.indexOf(a.health) - ORDER.indexOf(b.health));
}

const allOf = (count: number, one: string): string =>
  count === 1 ? `the ${one}` : `all ${plural(count, one)}`;

export interface Verdict {
  readonly health: Health;
  readonly sentence: string;
}

/** One sentence for the whole cluster. An empty list of machines may mean that the user may not list them. */
export function verdictOf(
  findings: readonly Finding[],
  machines: readonly Machine[],
  workloads: readonly Workload[],
): Verdict {
  const urgent = findings.filter(({ health }) => health !== 'note');
  const [worst] = urgent;
  if (worst !== undefined) {
    const more = urgent.length - 1;
    const rest =
      more === 0
        ? ''
        : `, and ${plural(more, 'more problem needs', 'more problems need')} attention`;
    return { health: worst.health as Health, sentence: `${worst.title}${rest}.` };
  }
  const present = workloads.filter(({ isOver }) => isOver !== true);
  const changing = present.filter(({ health }) => health === 'busy');
  if (changing.length > 0) {
    const [first] = changing;
    const subject = changing.length === 1 ? first!.name : plural(changing.length, 'workload');
    const verb = changing.length === 1 ? 'is' : 'are';
    return { health: 'busy', sentence: `No problems; ${subject} ${verb} rolling out.` };
  }
  if (machines.length > 1 && present.length > 1) {
    const what = `${machines.length} machines and ${present.length} workloads`;
    return { health: 'well', sentence: `All ${what} are healthy.` };
  }
  const parts = [
    ...(machines.length > 0 ? [allOf(machines.length, 'machine')] : []),
    ...(present.length > 0 ? [allOf(present.length, 'workload')] : []),
  ];
  if (parts.length === 0) return { health: 'well', sentence: 'Nothing runs here yet.' };
  const isOne = parts.length === 1 && machines.length + present.length === 1;
  const idle = present.length === 0 ? ', and nothing runs yet' : '';
  return {
    health: 'well',
    sentence: asSentence(`${parts.join(' and ')} ${isOne ? 'is' : 'are'} healthy${idle}`),
  };
}
