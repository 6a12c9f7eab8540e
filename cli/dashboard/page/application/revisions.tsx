// The tab with a workload's revisions: what each one changed, a button to roll back to it, and who made the changes.

import type { VNode } from 'preact';
import type { Kept } from '../../../workloads/rollout/revision.ts';
import { canRoll, needOf, undoAction } from '../../actions.ts';
import { revisionsOf } from '../../application/revisions.ts';
import { targetText } from '../../findings.ts';
import type { AnyObject } from '../../objects.ts';
import type { Workload } from '../../workloads.ts';
import { begin } from '../actions.tsx';
import { Ago, Command } from '../parts.tsx';
import { FieldChanges, History, useHistory } from './history.tsx';
import { useList, useMay } from './hooks.ts';

interface Props {
  readonly workload: Workload;
  /** The collection of its ReplicaSets or ControllerRevisions. */
  readonly path: string;
  readonly nowMs: number;
}

export function Revisions({ workload, path, nowMs }: Props): VNode {
  const { items, isKnown, isRefused } = useList<Kept & AnyObject>(path);
  const mayRoll = useMay(needOf(workload, 'patch')) === true && canRoll(workload);
  const revisions = revisionsOf(workload.controller ?? {}, items);
  const absence = isRefused ? 'You may not list its revisions.' : 'There are no revisions yet.';
  const history = useHistory(workload.namespace);
  const own = history.items.filter(
    ({ status }) => status.kind === workload.kind && status.name === workload.name,
  );
  return (
    <>
      {' '}
      <section aria-labelledby="revisions" aria-busy={!isKnown}>
        <h2 id="revisions">Revisions</h2>
        {isKnown && revisions.length === 0 && <p class="soft">{absence}</p>}
        <ol class="app-card app-rows app-revisions">
          {revisions.map(({ number, isCurrent, createdAt, cause, changes, template }) => (
            <li key={number}>
              <div>
                <h3>
                  Revision {number} {isCurrent && <span class="app-badge">current</span>}
                </h3>
                <p class="soft">
                  created {createdAt !== undefined && <Ago time={createdAt} nowMs={nowMs} />}
                  {cause !== undefined && `: ${cause}`}
                </p>
                <FieldChanges changes={changes} />
              </div>
              {mayRoll && !isCurrent && (
                <button
                  type="button"
                  aria-label={`Roll back to revision ${number}`}
                  onClick={() => begin(undoAction(workload, number, template))}
                >
                  Roll back
                </button>
              )}
            </li>
          ))}
        </ol>
        <Command line={`skein rollout history ${targetText(workload)}`} />
      </section>
      {own.length > 0 && <History {...history} items={own} nowMs={nowMs} />}
    </>
  );
}
