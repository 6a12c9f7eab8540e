// The buttons for the actions that the user may take on a workload.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import type { Kept, Revision } from '../../workloads/rollout/revision.ts';
import { presentRevision, readRevisions } from '../../workloads/rollout/revision.ts';
import {
  canDelete,
  canRoll,
  canScale,
  deleteAction,
  needOf,
  restartAction,
  scaleAction,
  undoAction,
  versionOf,
} from '../actions.ts';
import { revisionsPath } from '../application/revisions.ts';
import { nameOf, type Workload } from '../workloads.ts';
import { ask } from './ask.ts';
import { may } from './cluster.ts';
import { begin } from './actions.tsx';
import { Dialog } from './request-button.tsx';

interface Rights {
  readonly change: boolean;
  readonly scale: boolean;
  readonly delete: boolean;
}

const NONE: Rights = { change: false, scale: false, delete: false };

function useRights(workload: Workload): Rights {
  const [rights, setRights] = useState(NONE);
  useEffect(() => {
    let isHere = true;
    const needs = [
      needOf(workload, 'patch'),
      needOf(workload, 'patch', 'scale'),
      needOf(workload, 'delete'),
    ];
    Promise.all(needs.map(may)).then(
      ([change = false, scale = false, remove = false]) => {
        if (isHere) setRights({ change, scale, delete: remove });
      },
      () => undefined,
    );
    return () => (isHere = false);
  }, [workload.id]);
  return rights;
}

/** The revision before the current revision; undefined if there is no earlier revision. */
async function revisionBefore({
  kind,
  namespace,
  controller,
}: Workload): Promise<Revision | undefined> {
  const path = revisionsPath(kind, namespace)!;
  const { items } = await ask<{ readonly items: readonly Kept[] }>(path);
  const revisions = readRevisions(items, controller?.metadata?.uid);
  const now = presentRevision(controller ?? {}, revisions);
  return revisions.findLast(({ number }) => number !== now);
}

interface Earlier {
  /** The workload's version when the earlier revision was looked up. */
  readonly version: string;
  readonly revision: Revision | undefined;
}

/** The revision that the last change replaced. Undefined until the controller has given the change a revision. */
function useEarlier(workload: Workload, isAllowed: boolean): Revision | undefined {
  const [earlier, setEarlier] = useState<Earlier | undefined>(undefined);
  const version = isAllowed && canRoll(workload) ? versionOf(workload) : undefined;
  useEffect(() => {
    let isHere = true;
    if (version !== undefined) {
      revisionBefore(workload).then(
        (revision) => isHere && setEarlier({ version, revision }),
        () => undefined,
      );
    }
    return () => (isHere = false);
  }, [workload.id, version]);
  return earlier?.version === version ? earlier?.revision : undefined;
}

function Scale({ workload }: { workload: Workload }): VNode {
  const { wanted } = workload;
  const [typed, setTyped] = useState<string | undefined>(undefined);
  const text = typed ?? String(wanted);
  const count = Number(text);
  const isGood = /^\d{1,5}$/.test(text) && count !== wanted;
  const scale = (event: Event): void => {
    event.preventDefault();
    if (!isGood) return;
    begin(scaleAction(workload, count));
    setTyped(undefined);
  };
  return (
    <form class="scale" onSubmit={scale}>
      <label for="replicas">Pods</label>
      <input
        id="replicas"
        type="number"
        min="0"
        max="99999"
        inputMode="numeric"
        value={text}
        onInput={({ currentTarget }) => setTyped(currentTarget.value)}
      />
      <button type="submit" disabled={!isGood}>
        Scale
      </button>
    </form>
  );
}

function Delete({ workload }: { workload: Workload }): VNode {
  const [isAsking, setAsking] = useState(false);
  const confirm = (): void => {
    setAsking(false);
    begin(deleteAction(workload));
  };
  return (
    <>
      <button type="button" class="danger" onClick={() => setAsking(true)}>
        Delete
      </button>
      {isAsking && (
        <Dialog
          title={`Delete ${nameOf(workload)}?`}
          label={`Delete ${workload.name}`}
          onConfirm={confirm}
          onClose={() => setAsking(false)}
        >
          <p>
            This deletes the {workload.kind}
            {workload.kind !== 'Pod' && ' with its pods and revisions'}. It cannot be undone.
          </p>
        </Dialog>
      )}
    </>
  );
}

/** Returns the workload to the revision before its last change. */
export function RollBack({ workload }: { workload: Workload }): VNode | null {
  const earlier = useEarlier(workload, useRights(workload).change);
  return earlier === undefined ? null : (
    <button
      type="button"
      aria-label={`Roll ${workload.name} back to revision ${earlier.number}`}
      onClick={() => begin(undoAction(workload, earlier.number, earlier.template))}
    >
      Roll back
    </button>
  );
}

export function ActionButtons({ workload }: { workload: Workload }): VNode | null {
  const rights = useRights(workload);
  const earlier = useEarlier(workload, rights.change);
  if (!rights.change && !rights.scale && !rights.delete) return null;
  const restart = (): void => begin(restartAction(workload, new Date().toISOString()));
  return (
    <div class="action-buttons" role="group" aria-label="Actions">
      {rights.scale && canScale(workload) && <Scale workload={workload} />}
      {rights.change && canRoll(workload) && (
        <button type="button" onClick={restart}>
          Restart
        </button>
      )}
      {earlier !== undefined && (
        <button
          type="button"
          onClick={() => begin(undoAction(workload, earlier.number, earlier.template))}
        >
          Undo last change
        </button>
      )}
      {rights.delete && canDelete(workload) && <Delete workload={workload} />}
    </div>
  );
}
