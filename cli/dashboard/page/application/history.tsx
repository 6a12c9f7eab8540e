// The change history: who changed which object, and how.

import type { ComponentChildren, VNode } from 'preact';
import { type ChangeObject, userText } from '../../../../actors/objects/history/change.ts';
import type { FieldChange } from '../../../../actors/objects/history/field-changes.ts';
import { newestFirst } from '../../changes.ts';
import { plainText } from '../../plain-text.ts';
import { aboutLink } from '../../route.ts';
import { SKEIN_API } from '../cluster.ts';
import { usePolledItems, type Items } from '../live.ts';
import { Ago } from '../parts.tsx';

const FIELDS_LIMIT = 6;

export function FieldChanges({ changes }: { changes: readonly FieldChange[] }): VNode {
  const items = changes.map(({ field, before, after }) => (
    <li key={field}>
      <code>
        <span class="soft">{plainText(field)}</span>{' '}
        {before !== undefined && <del>{plainText(before)}</del>}
        {before !== undefined && after !== undefined && ' → '}
        {after !== undefined && <ins>{plainText(after)}</ins>}
      </code>
    </li>
  ));
  return (
    <>
      <ul>{items.slice(0, FIELDS_LIMIT)}</ul>
      {items.length > FIELDS_LIMIT && (
        <details>
          <summary class="soft">{items.length - FIELDS_LIMIT} more</summary>
          <ul>{items.slice(FIELDS_LIMIT)}</ul>
        </details>
      )}
    </>
  );
}

/** The newest first. An empty namespace stands for all, with the machines. */
export function useHistory(namespace: string): Items<ChangeObject> {
  const { items, state } = usePolledItems<ChangeObject>(
    `${SKEIN_API}${namespace && `/namespaces/${namespace}`}/changes`,
  );
  return { items: newestFirst(items), state };
}

const ABSENCES = {
  asking: 'Loading…',
  live: 'No change has been recorded.',
  lost: 'The peer does not respond.',
  refused: 'You may not list changes.',
  absent: "This peer's release records no changes.",
} as const;

interface Props extends Items<ChangeObject> {
  readonly nowMs: number;
  /** The button beside a change. */
  readonly action?: (change: ChangeObject) => ComponentChildren;
}

export function History({ items, state, nowMs, action }: Props): VNode {
  return (
    <section aria-labelledby="history" aria-busy={state === 'asking'}>
      <h2 id="history">Changes</h2>
      {items.length === 0 && <p class="soft">{ABSENCES[state]}</p>}
      <ol class="app-card app-rows app-revisions">
        {items.map((change) => {
          const { namespace, name: key } = change.metadata;
          const { time, user, kind, name, fields, moreFields } = change.status;
          return (
            <li key={key}>
              <div>
                <p>
                  <b title={user}>{plainText(userText(user))}</b> {change.status.action} {kind}{' '}
                  <a href={aboutLink({ kind, namespace, name })}>{name}</a>{' '}
                  <span class="soft">
                    <Ago time={time} nowMs={nowMs} />
                  </span>
                </p>
                <FieldChanges changes={fields} />
                {moreFields > 0 && <p class="soft">and {moreFields} more</p>}
              </div>
              {action?.(change)}
            </li>
          );
        })}
      </ol>
    </section>
  );
}
