// Cordons and drains a machine from the browser, and shows the progress of the drain.
//
//   confirm --> cordon --> list the machine's pods --> evict each --> none left: drained
//                              ^---- a little later ------┘

import type { VNode } from 'preact';
import { signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import {
  cordonRequest,
  drainRound,
  evictionRequest,
  isDrained,
  isDrainOver,
  lossOf,
  type DrainedPod,
  type Evict,
} from '../../drain.ts';
import { plural } from '../../health.ts';
import type { Machine } from '../../machines.ts';
import type { Node, Pod } from '../../objects.ts';
import { claimsOnlyOn, type Volume } from '../../storage.ts';
import { isInZone } from '../../zones.ts';
import { ask, Refused } from '../ask.ts';
import type { Cluster } from '../cluster.ts';
import { pause, refreshPolls, useFollowed, type List } from '../live.ts';
import { HealthMark } from '../marks.tsx';
import { Command, Words } from '../parts.tsx';
import { Dialog, Failure, RequestButton, sendRequest, usePermission } from '../request-button.tsx';
import { VOLUMES_PATH } from './storage.tsx';

const ROUND_INTERVAL_MS = 1_500;

interface Drain {
  readonly phase: 'running' | 'finished' | 'stopped';
  readonly pods: readonly DrainedPod[];
  readonly failure: string;
  readonly stopped: AbortController;
}

/** The drains of this tab, by machine. They go on while the user looks at other pages. */
const drains = signal<ReadonlyMap<string, Drain>>(new Map());

const isRunning = (drain: Drain | undefined): boolean => drain?.phase === 'running';

export const isDraining = (machine: string): boolean => isRunning(drains.value.get(machine));

addEventListener('beforeunload', (event) => {
  if ([...drains.value.values()].some(isRunning)) event.preventDefault();
});

/** A disruption budget answers 429, and a peer without a leader 5xx. Both pass, so the next round tries again. */
const isPassing = (error: unknown): boolean =>
  error instanceof Refused && ([0, 409, 429].includes(error.code) || error.code >= 500);

async function runDrain(
  machine: string,
  zone: string | undefined,
  acceptsLoss: boolean,
): Promise<void> {
  const stopped = new AbortController();
  let drain: Drain = { phase: 'running', pods: [], failure: '', stopped };
  const update = (change: Partial<Drain>): void => {
    drain = { ...drain, ...change };
    drains.value = new Map(drains.value).set(machine, drain);
  };
  const evict: Evict = async (pod) => {
    stopped.signal.throwIfAborted();
    try {
      await sendRequest(evictionRequest(pod));
    } catch (error) {
      if (isPassing(error)) return (error as Error).message;
      if (!(error instanceof Refused && error.code === 404)) throw error;
    }
    return undefined;
  };
  const round = async (): Promise<boolean> => {
    const node = await ask<Node>(`/api/v1/nodes/${machine}`);
    // Evicted pods would come back, and be evicted for ever.
    if (node.spec?.unschedulable !== true) throw new Error(`${machine} was uncordoned`);
    const { items } = await ask<List<Pod>>(`/api/v1/pods?fieldSelector=spec.nodeName%3D${machine}`);
    const present = items.filter((pod) => isInZone(pod, zone));
    update({ pods: await drainRound(drain.pods, present, acceptsLoss, evict), failure: '' });
    return isDrainOver(drain.pods);
  };
  const retry = (error: unknown): false => {
    if (!isPassing(error)) throw error;
    update({ failure: `Trying again: ${(error as Error).message}` });
    return false;
  };
  update({});
  try {
    await sendRequest(cordonRequest(machine, true));
    while (!(await round().catch(retry))) {
      await pause(ROUND_INTERVAL_MS);
      stopped.signal.throwIfAborted();
    }
    update({ phase: 'finished' });
  } catch (error) {
    const failure = stopped.signal.aborted ? '' : `The drain failed: ${(error as Error).message}`;
    update({ phase: 'stopped', failure });
  }
  refreshPolls();
}

interface MachineProps {
  readonly cluster: Cluster;
  readonly machine: Machine;
  readonly pods: readonly Pod[];
}

function DrainDialog({
  cluster,
  machine,
  pods,
  onClose,
}: MachineProps & { onClose: () => void }): VNode {
  const { name } = machine;
  const [acceptsLoss, setAcceptsLoss] = useState(false);
  const claims = claimsOnlyOn(useFollowed<Volume>(VOLUMES_PATH).items, name);
  const going = pods.filter(isDrained);
  const losses = going.filter((pod) => lossOf(pod) !== undefined);
  const count = going.length - (acceptsLoss ? 0 : losses.length);
  const start = (): void => {
    onClose();
    void runDrain(name, cluster.here.value, acceptsLoss);
  };
  return (
    <Dialog title={`Drain ${name}?`} label="Drain" onConfirm={start} onClose={onClose}>
      <p>
        This cordons {name} and evicts {plural(count, 'pod')}, as fast as disruption budgets allow.
        The pods of DaemonSets stay. Keep this tab open until the drain has finished.
      </p>
      {claims.length > 0 && (
        <p>
          These claims have their data only on {name}, so their pods wait until it is uncordoned:{' '}
          {claims.map((claim) => `${claim.namespace}/${claim.name}`).join(', ')}.
        </p>
      )}
      {losses.length > 0 && (
        <>
          <ul class="losses">
            {losses.map((pod) => (
              <li key={pod.metadata?.uid}>
                <b>{pod.metadata?.name}</b> {lossOf(pod)}.
              </li>
            ))}
          </ul>
          <label class="choice">
            <input
              type="checkbox"
              checked={acceptsLoss}
              onChange={({ currentTarget }) => setAcceptsLoss(currentTarget.checked)}
            />
            Evict {losses.length === 1 ? 'this pod' : 'these pods'} too
          </label>
        </>
      )}
      <Command
        line={`skein drain ${name} --ignore-daemonsets${acceptsLoss ? ' --force --delete-emptydir-data' : ''}`}
      />
    </Dialog>
  );
}

const MARKS = { blocked: 'attention', terminating: 'busy', evicted: 'well', kept: 'note' } as const;

function Progress({ name, drain }: { name: string; drain: Drain }): VNode {
  const { phase, pods, failure, stopped } = drain;
  const evicted = pods.filter(({ state }) => state === 'evicted').length;
  const finished = evicted === pods.length ? `${name} is drained` : `${name} is partly drained`;
  const title = { running: `Draining ${name}`, finished, stopped: 'The drain has stopped' }[phase];
  return (
    <div class="drain" role="group" aria-label="Drain">
      <div class="section-title">
        <p role="status">
          <b>{title}:</b> {evicted} of {plural(pods.length, 'pod')} evicted
        </p>
        {phase === 'running' && (
          <button type="button" onClick={() => stopped.abort()}>
            Stop
          </button>
        )}
      </div>
      {pods.length > 0 && <progress aria-label="Evicted pods" value={evicted} max={pods.length} />}
      <Failure text={failure} />
      <ul>
        {pods.map(({ uid, name: pod, state, why }) => (
          <li key={uid}>
            <HealthMark of={MARKS[state]} isSaid /> {pod}{' '}
            <span class="soft">
              <Words text={why === undefined ? state : `${state}: ${why}`} />
            </span>
          </li>
        ))}
      </ul>
    </div>
  );
}

export function Maintenance(props: MachineProps): VNode {
  const { name, isCordoned } = props.machine;
  const [isAsking, setAsking] = useState(false);
  const mayCordon = usePermission({ verb: 'patch', resource: 'nodes', name });
  const mayEvict = usePermission({ verb: 'create', resource: 'pods', subresource: 'eviction' });
  const drain = drains.value.get(name);
  return (
    <>
      {!isRunning(drain) && (
        <div class="buttons">
          {mayCordon && mayEvict && (
            <button type="button" onClick={() => setAsking(true)}>
              Drain…
            </button>
          )}
          <RequestButton request={cordonRequest(name, !isCordoned)} />
        </div>
      )}
      {drain !== undefined && (isCordoned || drain.phase !== 'finished') && (
        <Progress name={name} drain={drain} />
      )}
      {isAsking && <DrainDialog {...props} onClose={() => setAsking(false)} />}
    </>
  );
}
