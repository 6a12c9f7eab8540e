// The frame of the pages that list machines, Services, storage, Jobs and alerts: a title and a filter field.

import type { ComponentType, VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ListName } from '../../route.ts';
import { matchesFilter } from '../../row-filter.ts';
import type { Cluster } from '../cluster.ts';
import { Heading } from '../parts.tsx';
import { AlertTables } from './alerts.tsx';
import { JobTables } from './jobs.tsx';
import { MachineTable } from './machines.tsx';
import { ServiceTables } from './services.tsx';
import { StorageTables } from './storage.tsx';
import type { ListProps, Selection } from './table.tsx';

export const LISTS: Readonly<Record<ListName, readonly [string, ComponentType<ListProps>]>> = {
  machines: ['Machines', MachineTable],
  services: ['Services', ServiceTables],
  storage: ['Storage', StorageTables],
  jobs: ['Jobs', JobTables],
  alerts: ['Alerts', AlertTables],
};

export function ListPage({ cluster, page }: { cluster: Cluster; page: ListName }): VNode {
  const [typed, setTyped] = useState('');
  const [title, Tables] = LISTS[page];
  const selection: Selection = {
    includes: (subjects, ...words) =>
      matchesFilter(
        [...subjects.flatMap(({ namespace, name }) => [namespace, name]), ...words],
        typed,
      ),
    isNarrowed: typed.trim() !== '',
  };
  return (
    <>
      <section class="title">
        <Heading>{title}</Heading>
        <input
          class="find"
          type="search"
          aria-label={`Find ${page}`}
          aria-keyshortcuts="/"
          placeholder="Find"
          autocomplete="off"
          value={typed}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
      </section>
      <Tables cluster={cluster} selection={selection} />
      {selection.isNarrowed && <p class="empty no-match">Nothing matches.</p>}
    </>
  );
}
