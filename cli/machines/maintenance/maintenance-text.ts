// The lines that a command prints as its maintenance goes on. Pure.

import {
  strandedText,
  type MaintenanceSpec,
  type MaintenanceStatus,
} from '../../../actors/index.ts';
import { warningLine } from '../../shell/warnings.ts';

export interface ProgressLine {
  /** For standard output. */
  readonly isResult: boolean;
  readonly text: string;
  /** Tells equal lines apart. Default: the text. */
  readonly key?: string;
}

const result = (text: string): ProgressLine => ({ isResult: true, text });
const note = (text: string): ProgressLine => ({ isResult: false, text });

function strandedLines(
  spec: MaintenanceSpec,
  status: MaintenanceStatus,
  node: string,
): readonly ProgressLine[] {
  const claims = status.stranded.filter((claim) => claim.node === node);
  if (claims.length === 0 || spec.type !== 'drain') return [];
  const remedy =
    spec.movesVolumes === true ? '' : 'To take them to other machines, add --move-volumes.';
  const text = `These claims have their data on ${node} only. It stays there, and pods that need it wait until the node is uncordoned:\n${strandedText(claims)}${remedy}`;
  return [note(text.trimEnd())];
}

/** As kubectl prints them. */
export function drainLines(
  spec: MaintenanceSpec,
  status: MaintenanceStatus,
): readonly ProgressLine[] {
  const { hasCordoned, alreadyCordoned = [], finished, phase } = status;
  if (hasCordoned !== true) return [];
  const cordons = spec.machines.map((node) =>
    result(`node/${node} ${alreadyCordoned.includes(node) ? 'already ' : ''}cordoned`),
  );
  const drains = spec.machines.slice(0, finished + 1).flatMap((node, index) => {
    const pods = status.pods.filter((pod) => pod.node === node && pod.state !== 'kept');
    const evicted = pods.filter(({ state }) => state === 'evicted');
    return [
      ...strandedLines(spec, status, node),
      ...pods
        .filter(({ isStuck }) => isStuck)
        .map(({ namespace, name }) =>
          note(
            warningLine(
              'interruption',
              `no other machine can run pod ${namespace}/${name} now, so its replacement waits.`,
            ).trimEnd(),
          ),
        ),
      ...pods.map(({ namespace, name, uid }) => ({
        ...result(`evicting pod ${namespace}/${name}`),
        key: uid,
      })),
      ...evicted.map(({ name, uid }) => ({
        ...result(`pod/${name} evicted`),
        key: `${uid} evicted`,
      })),
      ...(index < finished || phase === 'leaving' ? [result(`node/${node} drained`)] : []),
    ];
  });
  return [...cordons, ...drains];
}

export function rebootLines(
  { machines }: MaintenanceSpec,
  { finished, phase, workloads }: MaintenanceStatus,
): readonly ProgressLine[] {
  const name = machines[finished];
  const names = workloads.map((workload) => `${workload.namespace}/${workload.name}`);
  return [
    ...machines.slice(0, finished).map((done) => result(`${done} rebooted`)),
    ...(phase === 'draining' && names.length > 0
      ? [note(`${name}: moving or stopping the pods of ${names.join(', ')}`)]
      : []),
    ...(phase === 'rebooting' ? [note(`${name}: rebooting`)] : []),
  ];
}

/** What keeps any maintenance from going on. */
export function obstacleLines(
  { phase, waitingFor, pods }: MaintenanceStatus,
  isLongWait: boolean,
): readonly ProgressLine[] {
  const blocked = phase === 'draining' ? pods.filter(({ state }) => state === 'blocked') : [];
  const isWorthTelling = phase === 'checking' || phase === 'queued' || isLongWait;
  if (blocked.length === 0 && waitingFor !== undefined && isWorthTelling)
    return [note(`Waiting, because ${waitingFor}.`)];
  return blocked.map(({ namespace, name, why }) =>
    note(`pod ${namespace}/${name}: ${why}; retrying`),
  );
}

export function failureText(
  { type }: MaintenanceSpec,
  { failure, hasCordoned }: MaintenanceStatus,
): string {
  const { reason, message = '' } = failure ?? {};
  const staysCordoned = type === 'drain' && hasCordoned === true;
  if (reason === 'TimedOut')
    return `Timed out${staysCordoned ? ', and the node stays cordoned' : ''}: ${message}`;
  return reason !== 'Refused'
    ? `The ${type === 'leave' ? 'removal' : type} has ended early: ${message}.`
    : message;
}
