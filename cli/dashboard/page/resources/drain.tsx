// Cordons and drains a machine from the browser, and shows the progress of the drain.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import {
  cancelRequest,
  cordonRequest,
  drainRequest,
  isDrained,
  isUnderWay,
  lastMaintenanceOf,
  lossOf,
  MAINTENANCES_PATH,
  progressTitle,
  type MaintenanceObject,
} from '../../drain.ts';
import { plural } from '../../health.ts';
import type { Machine } from '../../machines.ts';
import type { Pod } from '../../objects.ts';
import { claimsOnlyOn, type Volume } from '../../storage.ts';
import { useFollowed, usePolled, usePolledItems, type List } from '../live.ts';
import { HealthMark } from '../marks.tsx';
import { Command, Words } from '../parts.tsx';
import { Dialog, Failure, RequestButton, usePermission, useSender } from '../request-button.tsx';
import { VOLUMES_PATH } from './storage.tsx';

const POLL_INTERVAL_MS = 1_500;
const OPERATIONS_PATH = '/apis/skein.dev/v1/operations';

export const useMaintenances = (): readonly MaintenanceObject[] =>
  usePolled<List<MaintenanceObject>>(MAINTENANCES_PATH, POLL_INTERVAL_MS).value.value?.items ?? [];

interface Operation {
  readonly metadata: { readonly name: string };
  readonly status: {
    readonly title: string;
    readonly phase: string;
    readonly by?: string;
    readonly waitingFor?: string;
  };
}

export function WorkInProgress(): VNode | null {
  const { items } = usePolledItems<Operation>(OPERATIONS_PATH);
  if (items.length === 0) return null;
  return (
    <div class="drain" role="group" aria-label="Work in progress">
      <b>Work in progress</b>
      <ul>
        {items.map(({ metadata, status: { title, phase, by, waitingFor } }) => (
          <li key={metadata.name}>
            <HealthMark of="busy" isSaid /> The {title}{' '}
            <span class="soft">
              <Words
                text={[by && `started by ${by}`, waitingFor ?? phase].filter(Boolean).join(': ')}
              />
            </span>
          </li>
        ))}
      </ul>
    </div>
  );
}

interface MachineProps {
  readonly machine: Machine;
  readonly pods: readonly Pod[];
}

function DrainDialog({ machine, pods, onClose }: MachineProps & { onClose: () => void }): VNode {
  const { name } = machine;
  const [acceptsLoss, setAcceptsLoss] = useState(false);
  const claims = claimsOnlyOn(useFollowed<Volume>(VOLUMES_PATH).items, name);
  const going = pods.filter(isDrained);
  const losses = going.filter((pod) => lossOf(pod) !== undefined);
  const count = going.length - (acceptsLoss ? 0 : losses.length);
  const { failure, send } = useSender();
  const start = (): void =>
    void send(drainRequest(name, acceptsLoss)).then((isStarted) => isStarted && onClose());
  return (
    <Dialog
      title={`Drain ${name}?`}
      label="Drain"

      onConfirm={start}
      onClose={onClose}
    >
      <p>
        This cordons {name} and evicts {plural(count, 'pod')}, as fast as disruption budgets allow.
        Deployments get their new pods first, and the pods of DaemonSets stay.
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
      <Failure text={failure} />
    </Dialog>
  );
}

const MARKS = {
  waiting: 'busy',
  blocked: 'attention',
  terminating: 'busy',
  evicted: 'well',
  kept: 'note',
} as const;

function Progress({ name, maintenance }: { name: string; maintenance: MaintenanceObject }): VNode {
  const { by, failure, waitingFor } = maintenance.status;
  const pods = maintenance.status.pods.filter(({ node }) => node === name);
  const evicted = pods.filter(({ state }) => state === 'evicted').length;
  const isRunning = isUnderWay(maintenance);
  const sender = useSender();
  return (
    <div class="drain" role="group" aria-label="Drain">
      <div class="section-title">
        <p role="status">
          <b>{progressTitle(maintenance, name)}:</b> {evicted} of {plural(pods.length, 'pod')}{' '}
          evicted
        </p>
        {isRunning && (
          <button type="button" onClick={() => void sender.send(cancelRequest(maintenance))}>
            Stop
          </button>
        )}
      </div>
      {pods.length > 0 && <progress aria-label="Evicted pods" value={evicted} max={pods.length} />}
      <p class="soft">
        <Words
          text={`Started by ${by}${isRunning && waitingFor !== undefined && !pods.some(({ state }) => state === 'blocked') ? `; waiting, because ${waitingFor}` : ''}`}
        />
      </p>
      <Failure
        text={
          failure === undefined || failure.reason === 'Cancelled' ? sender.failure : failure.message
        }
      />
      <ul>
        {pods.map(({ uid, namespace, name: pod, state, why }) => (
          <li key={uid}>
            <HealthMark of={MARKS[state]} isSaid /> {namespace}/{pod}{' '}
            <span class="soft">
              <Words text={why === undefined ? state : `${state}: ${why}`} />
            </span>
          </li>
        ))}
      </ul>
    </div>
  );
}

export function Maintenance(
  props: MachineProps & { readonly maintenances: readonly MaintenanceObject[] },
): VNode {
  const { name, isCordoned } = props.machine;
  const [isAsking, setAsking] = useState(false);
  const mayCordon = usePermission({ verb: 'patch', resource: 'nodes', name });
  const mayEvict = usePermission({ verb: 'create', resource: 'pods', subresource: 'eviction' });
  const last = lastMaintenanceOf(props.maintenances, name);
  const isRunning = last !== undefined && isUnderWay(last);
  const isRefused = last?.status.failure?.reason === 'Refused';
  return (
    <>
      {!isRunning && (
        <div class="buttons">
          {mayCordon && mayEvict && (
            <button type="button" onClick={() => setAsking(true)}>
              Drain…
            </button>
          )}
          <RequestButton request={cordonRequest(name, !isCordoned)} />
        </div>
      )}
      {last !== undefined && (isRunning || isCordoned || isRefused) && (
        <Progress name={name} maintenance={last} />
      )}
      {isAsking && <DrainDialog {...props} onClose={() => setAsking(false)} />}
    </>
  );
}
