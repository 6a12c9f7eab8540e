// A titled table of objects, the least healthy first. On a phone, each row becomes a card.

import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Subject } from '../../../../actors/objects/health/finding.ts';
import { byHealth, type Health } from '../../health.ts';
import { byName } from '../../machines.ts';
import { idOf } from '../../objects.ts';
import { aboutLink } from '../../route.ts';
import type { Cluster } from '../cluster.ts';
import type { LiveState } from '../live.ts';
import { HealthMark, type Mark } from '../marks.tsx';

/** Further rows are rendered on request. */
const ROWS_LIMIT = 50;

/** Which rows a page shows: those that match the filter field, or those related to one object. */
export interface Selection {
  /** `subjects` are the row's object and the objects that it refers to; `words` are further text to search. */
  readonly includes: (subjects: readonly Subject[], ...words: readonly string[]) => boolean;
  /** Tables without rows are left out. */
  readonly isNarrowed: boolean;
}

export interface ListProps {
  readonly cluster: Cluster;
  readonly selection: Selection;
}

/** The title of a column, and its cell. The first column names the row; a column without a title has buttons. */
export type Column<Row> = readonly [title: string, cell: (row: Row) => ComponentChildren];

interface TableProps<Row> {
  readonly title: string;
  readonly rows: readonly Row[];
  readonly keyOf: (row: Row) => string;
  readonly columns: readonly Column<Row>[];
  readonly state?: LiveState;
  /** Shown instead of an empty table. Without it, an empty table is left out. */
  readonly empty?: ComponentChildren;
  readonly selection: Selection;
  /** Shown beside the title. */
  readonly children?: ComponentChildren;
}

function emptyText(state: LiveState, title: string): string | undefined {
  if (state === 'asking') return 'Loading…';
  if (state === 'lost') return 'The peer does not respond.';
  if (state === 'absent') return `This peer's release has no ${title.toLowerCase()}.`;
  return state === 'refused' ? `You may not list ${title.toLowerCase()}.` : undefined;
}

export function Table<Row>(props: TableProps<Row>): VNode | null {
  const { title, rows, keyOf, columns, state = 'live', empty, selection, children } = props;
  const [isWhole, setWhole] = useState(false);
  if (rows.length === 0 && (selection.isNarrowed || empty === undefined)) return null;
  const shown = isWhole ? rows : rows.slice(0, ROWS_LIMIT);
  return (
    <section class="list" aria-label={title}>
      <div class="section-title">
        <h2>
          {title} {rows.length > 0 && <span class="count">{rows.length}</span>}
        </h2>
        {children}
      </div>
      {rows.length === 0 ? (
        <div class="empty">{emptyText(state, title) ?? empty}</div>
      ) : (
        <table class="rows">
          <thead>
            <tr>
              {columns.map(([name]) => (
                <th key={name} scope="col">
                  {name || <span class="unseen">Actions</span>}
                </th>
              ))}
            </tr>
          </thead>
          <tbody>
            {shown.map((row) => (
              <tr key={keyOf(row)}>
                {columns.map(([name, cell], at) =>
                  at === 0 ? (
                    <th key={name} scope="row">
                      {cell(row)}
                    </th>
                  ) : (
                    <td key={name} data-title={name}>
                      <div class={name === '' ? 'buttons' : ''}>{cell(row)}</div>
                    </td>
                  ),
                )}
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {shown.length < rows.length && (
        <button type="button" onClick={() => setWhole(true)}>
          Show all {rows.length}
        </button>
      )}
    </section>
  );
}

export const Name = ({ subject, note }: { subject: Subject; note?: string | undefined }): VNode => (
  <>
    <a href={aboutLink(subject)}>{subject.name}</a>
    <span class="soft">{note ?? subject.namespace}</span>
  </>
);

export const Links = ({ to }: { to: readonly Subject[] }): VNode => (
  <>
    {to.map((subject, at) => (
      <span key={at}>
        {at > 0 && ', '}
        <a href={aboutLink(subject)}>{subject.name}</a>
      </span>
    ))}
  </>
);

export const State = ({ of, children }: { of: Mark; children: ComponentChildren }): VNode => (
  <span class="marked">
    <HealthMark of={of} /> {children}
  </span>
);

export const healthIn = (cluster: Cluster, subject: Subject): Health =>
  cluster.healthOf.value(idOf(subject));

/** Sorts by health, namespace and name. */
export const worstFirst = <Row extends { readonly subject: Subject }>(
  cluster: Cluster,
  rows: readonly Row[],
): readonly Row[] =>
  rows.toSorted(
    ({ subject: a }, { subject: b }) =>
      byHealth(healthIn(cluster, a), healthIn(cluster, b)) ||
      a.namespace.localeCompare(b.namespace) ||
      byName(a, b),
  );

export const subjectKey = ({ subject }: { readonly subject: Subject }): string => idOf(subject);
