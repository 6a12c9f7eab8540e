// The tab with a workload's revisions: what each one changed, and a button to roll back to it.

import type { VNode } from 'preact';
import type { Kept } from '../../../rollout/revision.ts';
import { canRoll, needOf, undoAction } from '../../actions.ts';
import { revisionsOf, type TemplateChange } from '../../application/revisions.ts';
import { targetText } from '../../findings.ts';
import type { AnyObject } from '../../objects.ts';
import type { Workload } from '../../workloads.ts';
import { begin } from '../actions.tsx';
import { Ago, Command } from '../parts.tsx';
import { useList, useMay } from './hooks.ts';

const CHANGES_LIMIT = 6;

function Changes({ changes }: { changes: readonly TemplateChange[] }): VNode {
  const items = changes.map(({ field, before, after }) => (
    <li key={field}>
      <code>
        <span class="soft">{field}</span> {before !== undefined && <del>{before}</del>}
        {before !== undefined && after !== undefined && ' → '}
        {after !== undefined && <ins>{after}</ins>}
      </code>
    </li>
  ));
  return (
    <>
      <ul>{items.slice(0, CHANGES_LIMIT)}</ul>
      {items.length > CHANGES_LIMIT && (
        <details>
          <summary class="soft">{items.length - CHANGES_LIMIT} more</summary>
          <ul>{items.slice(CHANGES_LIMIT)}</ul>
        </details>
      )}
    </>
  );
}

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
  return (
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
              <Changes changes={changes} />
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
  );
}
